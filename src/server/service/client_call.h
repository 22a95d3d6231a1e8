#pragma once

#include <kv.h>

#include <optional>
#include <string>

#include "base/ids.h"
#include "base/status.h"
#include "rpc/reply.h"
#include "server/api/requests.h"
#include "server/wire/wire.h"

namespace rkv::service {

// Shared by the procedures of KV_PROG.

// Whether the client can decode what is over kPlainBounds.
template <typename WireResult>
bool takes_large(const rpc::Reply<WireResult>& reply) {
  return reply.version() == KV_V2;
}

template <typename WireResult>
api::Caller caller_of(const rpc::Reply<WireResult>& reply) {
  return {reply.sender(), reply.transport(), reply.tls_peer(), false, takes_large(reply)};
}

// Every result of kv.x is a union on `status` with a `failure` of the same shape. `position` is the
// one that some failures carry if the client asked for it.
template <typename WireResult, typename WireUnion>
void send_failure(rpc::Reply<WireResult>& reply, WireUnion WireResult::* arms, const Status& status,
                  ReplicaId replica, std::optional<Position> position = std::nullopt) {
  std::string reason = status.reason();
  WireResult result{};
  result.status = wire::to_wire(status.code());
  kv_failure& failure = (result.*arms).failure;
  failure = wire::failure_to_wire(reason, replica);
  if (position) {
    failure.extension.revision = 1;
    failure.extension.kv_failure_extension_u.position = *position;
  } else if (status.cause() == Cause::kStoreFull && takes_large(reply)) {
    failure.extension.revision = 3;
    failure.extension.kv_failure_extension_u.cause = KV_CAUSE_FULL;
  }
  reply.send(result);
}

// Answers that the history begins at `oldest`, if the status says so; else as send_failure().
template <typename WireResult, typename WireUnion>
void send_history_failure(rpc::Reply<WireResult>& reply, WireUnion WireResult::* arms,
                          const Status& status, ReplicaId replica, Position oldest) {
  if (status.code() != StatusCode::kRevisionGone) return send_failure(reply, arms, status, replica);
  std::string reason = status.reason();
  WireResult result{};
  result.status = KV_REVISION_GONE;
  kv_failure& failure = (result.*arms).failure;
  failure = wire::failure_to_wire(reason, replica);
  failure.extension.revision = 2;
  failure.extension.kv_failure_extension_u.oldest = oldest;
  reply.send(result);
}

// Answers that a call cannot be served over UDP.
template <typename WireResult, typename WireUnion>
void send_use_tcp(rpc::Reply<WireResult>& reply, WireUnion WireResult::* arms, std::string reason,
                  ReplicaId replica) {
  WireResult result{};
  result.status = KV_USE_TCP;
  (result.*arms).failure = wire::failure_to_wire(reason, replica);
  reply.send(result);
}

// Answers that there is no such key. `position` is where that was so, if the client asked for it.
template <typename WireResult, typename WireUnion>
void send_not_found(rpc::Reply<WireResult>& reply, WireUnion WireResult::* arms,
                    std::optional<Position> position, ReplicaId replica) {
  send_failure(reply, arms, {StatusCode::kNotFound, "no such key"}, replica, position);
}

// The position of a failure, if the client has to know it: where it may go on after lost writes.
// `seen` is that of its call; 0: it has sent none.
inline std::optional<Position> position_after_loss(const Status& status, Position seen,
                                                   Position position) {
  const bool has_position = status.code() == StatusCode::kRevisionGone && seen != 0;
  return has_position ? std::optional(position) : std::nullopt;
}

}  // namespace rkv::service
