#pragma once

#include <cppunit/extensions/HelperMacros.h>
#include <kv.h>

#include <cstdint>
#include <string>
#include <utility>

#include "rpc/xdr_stream.h"
#include "server/peers/peer_checks.h"
#include "server/peers/peers.h"
#include "server/wire/peer_messages.h"

namespace rkv::wire {

// For tests of messages between replicas: each is sent as RPUT sends it, and rpcgen's routines for
// kv.x have to understand it.

constexpr std::size_t kCallHeaderSizeMax = 1024;  // bytes; more than any of RPC's

template <typename T>
std::string encoded(rpc::XdrRoutine<T> routine, const T& value) {
  static std::string bytes(peers::kPeerRecordSizeMax, '\0');  // too large to clear for each message
  XDR xdr;
  xdrmem_create(&xdr, bytes.data(), static_cast<u_int>(bytes.size()), XDR_ENCODE);
  CPPUNIT_ASSERT(routine(&xdr, const_cast<T*>(&value)) != FALSE);
  return bytes.substr(0, XDR_GETPOS(&xdr));
}

// The value after a way over the wire.
template <typename T, typename Wire>
T carried(rpc::XdrRoutine<T> routine, rpc::XdrRoutine<Wire> stock, const T& value) {
  const std::string bytes = encoded(routine, value);
  rpc::Decoded<Wire> wire(stock);
  CPPUNIT_ASSERT_MESSAGE("kv.x describes it", rpc::decode_all(bytes, stock, wire.get()));
  CPPUNIT_ASSERT_MESSAGE("and nothing else", encoded(stock, *wire) == bytes);
  T received;
  CPPUNIT_ASSERT(rpc::decode_all(bytes, routine, &received));
  return received;
}

// What a replica of this protocol makes of a request of replica `sender`.
inline Result<protocol::MessagePtr> send_to(Replication replication, ReplicaId sender,
                                            const protocol::MessagePtr& message) {
  const RputArgs args{{}, {static_cast<std::uint32_t>(message->tag()), message}};
  RputArgs received = carried(xdr_rput_args, xdr_kv_rput_args, args);
  const Status status = peers::check_request(replication, sender, received.content);
  if (!status.ok()) return status;
  return std::move(received.content.message);
}

// The same for an answer, in a result of phase `answered`, to a request of phase `asked`.
inline Result<protocol::MessagePtr> answer_to(Replication replication, ReplicaId sender,
                                              std::uint32_t asked, std::uint32_t answered,
                                              const protocol::MessagePtr& answer) {
  RputResult result;
  result.content = {answered, answer};
  RputResult received = carried(xdr_rput_result, xdr_kv_rput_result, result);
  const Status status = peers::check_answer(replication, sender, asked, received.content);
  if (!status.ok()) return status;
  return std::move(received.content.message);
}

// How many bytes a request takes as RPUT sends it, at most.
inline std::size_t record_size(const protocol::MessagePtr& message) {
  const RputArgs args{{}, {static_cast<std::uint32_t>(message->tag()), message}};
  return encoded(xdr_rput_args, args).size() + kCallHeaderSizeMax;
}
inline std::size_t answer_record_size(std::uint32_t phase, const protocol::MessagePtr& answer) {
  RputResult result;
  result.content = {phase, answer};
  return encoded(xdr_rput_result, result).size() + kCallHeaderSizeMax;
}

// The message that came, which has to be of this type.
template <typename MessageType>
const MessageType& as_of(const Result<protocol::MessagePtr>& result) {
  CPPUNIT_ASSERT_MESSAGE(result.ok() ? "" : result.status().reason(), result.ok());
  CPPUNIT_ASSERT_EQUAL(MessageType::kTag, result.value()->tag());
  return protocol::as<MessageType>(*result.value());
}

inline void assert_refused(const Result<protocol::MessagePtr>& result, const std::string& reason) {
  CPPUNIT_ASSERT_MESSAGE("it is taken, which should fail by: " + reason, !result.ok());
  CPPUNIT_ASSERT(result.status().code() == StatusCode::kInvalid);
  CPPUNIT_ASSERT_EQUAL(reason, result.status().reason());
}

}  // namespace rkv::wire
