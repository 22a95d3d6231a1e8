#include "server/wire/peer_messages.h"

#include <memory>
#include <utility>

#include "base/check.h"
#include "replication/forward/forward_messages.h"
#include "replication/paxos/paxos_messages.h"
#include "replication/twopc/twopc_messages.h"
#include "rpc/xdr_stream.h"

namespace rkv::wire {
namespace {

// Calls `take` with the Exchange whose request has this tag. False if there is none.
template <typename... Each>
bool with_exchange(protocol::Exchanges<Each...> /*all*/, std::uint32_t tag, auto& take) {
  const auto try_one = [&]<typename Exchange>() {
    if (tag != static_cast<std::uint32_t>(Exchange::Request::kTag)) return false;
    take.template operator()<Exchange>();
    return true;
  };
  return (try_one.template operator()<Each>() || ...);
}
bool with_exchange(std::uint32_t tag, auto take) {
  return with_exchange(paxos::Exchanges(), tag, take) ||
         with_exchange(twopc::Exchanges(), tag, take) ||
         with_exchange(forward::Exchanges(), tag, take);
}

template <typename MessageType, typename Io>
void message_fields(Io& io, auto& message) {
  if constexpr (Io::kReads) {
    typename MessageType::Fields fields;
    io(fields);
    message = std::make_shared<const MessageType>(std::move(fields));
  } else {
    RKV_CHECK(message->tag() == MessageType::kTag, "a phase has one request and one answer");
    io(static_cast<const typename MessageType::Fields&>(protocol::as<MessageType>(*message)));
  }
}

}  // namespace

void PeerRequest::fields(auto& io, auto& it) {
  io(it.phase);
  const auto message = [&]<typename Exchange>() {
    message_fields<typename Exchange::Request>(io, it.message);
  };
  if (!with_exchange(it.phase, message)) io.fail("a message of an unknown kind");
}

void PeerAnswer::fields(auto& io, auto& it) {
  io(it.phase);
  const auto message = [&]<typename Exchange>() {
    message_fields<typename Exchange::Answer>(io, it.message);
  };
  if (!with_exchange(it.phase, message)) io.fail("an answer of an unknown kind");
}

bool_t xdr_rput_args(XDR* stream, RputArgs* args) { return rpc::xdr_fields(stream, args); }
bool_t xdr_rput_result(XDR* stream, RputResult* result) { return rpc::xdr_fields(stream, result); }

}  // namespace rkv::wire
