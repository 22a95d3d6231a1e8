#pragma once

#include <kv.h>

#include <optional>
#include <string>
#include <string_view>

#include "api/backend.h"
#include "base/cluster.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "kv/command.h"
#include "net/event_loop.h"
#include "replica/manager.h"
#include "rpc/reply.h"
#include "wire/wire.h"

namespace rkv::service {

// Shared by the procedures of KV_PROG.

// The objects that the procedures use. All of them must outlive the procedures.
struct ClientContext {
  const Cluster& cluster;
  api::Backend& manager;
  net::EventLoop& loop;
  Logger& logger;
};

// Every result of kv.x is a union on `status` with a `failure` of the same shape. `position` is the
// one that some failures carry if the client asked for it.
template <typename WireResult, typename WireUnion>
void send_failure(rpc::Reply<WireResult>& reply, WireUnion WireResult::*arms, const Status& status,
                  ReplicaId replica, std::optional<Position> position = std::nullopt) {
  std::string reason = status.reason();
  WireResult result{};
  result.status = wire::to_wire(status.code());
  kv_failure& failure = (result.*arms).failure;
  failure = wire::failure_to_wire(reason, replica);
  if (position) {
    failure.extension.revision = 1;
    failure.extension.kv_failure_extension_u.position = *position;
  }
  reply.send(result);
}

// Answers that there is no such key. `position` is where that was so, if the client asked for it.
template <typename WireResult, typename WireUnion>
void send_not_found(rpc::Reply<WireResult>& reply, WireUnion WireResult::*arms,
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

// Whether a client may use this operation id; kInvalid if not.
Status check_operation(const OperationId& operation);

// The status of a write with this result: success if it was applied. `has_total_order`: all
// replicas apply all writes in one order.
Status status_of(const kv::Applied& applied, bool has_total_order);

// kInvalid for an unknown consistency, and for one that needs a total order of writes if the
// replicas have none.
Result<kv::ReadOptions> read_options_from_wire(const kv_read_options& wire,
                                               const ClientContext& context);

// The refusal of a request that this replication protocol does not support. The line begins with
// the protocols that support it (`needs`: "paxos", "paxos or 2pc"), and ends with an alternative
// (`instead`).
Status needs(std::string_view needs, std::string_view what, std::string_view instead,
             const Cluster& cluster);

// The log line of an operation. The key is empty if the line is not logged.
std::string key_for_log(const ClientContext& context, std::string_view key);
void log_operation(const ClientContext& context, const char* operation, std::string_view key,
                   TimePoint begun, const Status& status);

}  // namespace rkv::service
