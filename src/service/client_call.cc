#include "service/client_call.h"

#include <cstdint>

#include "base/bytes.h"
#include "base/check.h"

namespace rkv::service {
namespace {

using kv::Consistency;

// The client ids that replicas make for writes without one have this bit.
constexpr std::uint64_t kReplicasOwn = std::uint64_t{1} << 63;
// The lower bits of a sequence count from 1 in each epoch, see kv::first_sequence_of().
constexpr std::uint64_t kCountMask = 0xffffffff;

// The status of a command that was refused when it was applied; its result has the reason.
Status refusal_of(StatusCode code, const kv::Applied& applied) {
  return {code, applied.result == nullptr ? "the write was refused" : *applied.result};
}

}  // namespace

Status check_operation(const OperationId& operation) {
  if (operation.client == 0) return {};
  if ((operation.client & kReplicasOwn) != 0) {
    return Status::invalid(
        "the operation id has a client with the top bit set: only replicas use those");
  }
  if ((operation.sequence & kCountMask) == 0) {
    return Status::invalid(
        "the operation id has a sequence with 0 in its lower 32 bits: count from the first one "
        "that SESSION returns");
  }
  return {};
}

Status status_of(const kv::Applied& applied, bool has_total_order) {
  switch (applied.outcome) {
    case kv::Applied::Outcome::kApplied:
      return {};
    case kv::Applied::Outcome::kNotFound:
      return {StatusCode::kNotFound, "no such key"};
    case kv::Applied::Outcome::kExpired:
      return {StatusCode::kExpired,
              "the epoch of the operation id is over: the write was not applied now, and it is "
              "unknown whether it was before; SESSION returns the sequence to continue with"};
    case kv::Applied::Outcome::kInvalid:
      return refusal_of(StatusCode::kInvalid, applied);
    case kv::Applied::Outcome::kOverLimit:
      return refusal_of(StatusCode::kOverLimit, applied);
    case kv::Applied::Outcome::kFull:
      // A replica may have proposed the write twice, to two leaders: the second copy may still find
      // room.
      return refusal_of(has_total_order ? StatusCode::kUnknown : StatusCode::kBusy, applied);
  }
  RKV_CHECK(false, "an outcome out of range");
}

Result<kv::ReadOptions> read_options_from_wire(const kv_read_options& wire,
                                               const ClientContext& context) {
  kv::ReadOptions options;
  switch (rpc::number_of(wire.consistency)) {
    case KV_LINEARIZABLE:
      options.consistency = Consistency::kLinearizable;
      options.seen = wire.seen;
      return options;
    case KV_SEQUENTIAL:
      if (!context.manager.guarantees().total_order) {
        return needs("paxos", "sequential consistency",
                     "use --consistency linearizable or eventual", context.cluster);
      }
      options.consistency = Consistency::kSequential;
      options.seen = wire.seen;
      return options;
    case KV_EVENTUAL:
      options.consistency = Consistency::kEventual;
      options.max_staleness = milliseconds(wire.max_staleness_ms);
      return options;
    default:
      return Status::invalid("the unknown consistency " +
                             std::to_string(rpc::number_of(wire.consistency)));
  }
}

Status needs(std::string_view needs, std::string_view what, std::string_view instead,
             const Cluster& cluster) {
  std::string reason = "needs ";
  reason.append(needs).append(": ").append(what);
  reason.append("; with replication ").append(cluster.replication_name);
  return Status::invalid(reason.append(", ").append(instead));
}

std::string key_for_log(const ClientContext& context, std::string_view key) {
  return context.logger.enabled(LogLevel::kDebug) ? std::string(key) : std::string();
}

void log_operation(const ClientContext& context, const char* operation, std::string_view key,
                   TimePoint begun, const Status& status) {
  if (!context.logger.enabled(LogLevel::kDebug)) return;
  const Duration took = net::EventLoop::read_clock() - begun;
  context.logger.debug("{} {}: {} in {} us", operation, printable(key), status.to_string(),
                       took.ns / 1000);
}

}  // namespace rkv::service
