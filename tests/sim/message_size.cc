#include "sim/message_size.h"

#include "base/xdr.h"
#include "replication/forward/forward_messages.h"
#include "replication/paxos/paxos_messages.h"
#include "replication/twopc/twopc_messages.h"

namespace rkv::sim {
namespace {

template <typename Type>
std::size_t size_as(const protocol::Message& message) {
  if (message.tag() != Type::kTag) return 0;
  return xdr::size_of(static_cast<const typename Type::Fields&>(protocol::as<Type>(message)));
}

template <typename... Each>
std::size_t size_among(protocol::Exchanges<Each...> /*all*/, const protocol::Message& message) {
  return ((size_as<typename Each::Request>(message) + size_as<typename Each::Answer>(message)) +
          ...);
}

}  // namespace

std::size_t message_size(const protocol::Message& message) {
  constexpr std::size_t kHeaderBytes = 150;  // of IP, TCP, RPC and the envelope
  return kHeaderBytes + size_among(paxos::Exchanges(), message) +
         size_among(twopc::Exchanges(), message) + size_among(forward::Exchanges(), message);
}

}  // namespace rkv::sim
