#include "server/api/rules.h"

#include <cstdint>
#include <string>

#include "base/check.h"
#include "base/limits.h"
#include "model/kv/transaction.h"

namespace rkv::api {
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

// Whether a client may use this operation id.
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

// Whether any read option is set that a transaction which writes must not have.
bool has_options(const kv::ReadOptions& options, const Cluster& cluster) {
  const bool may_have_seen = cluster.replication == Replication::kRedis;
  return options.consistency != Consistency::kLinearizable ||
         (options.seen != 0 && !may_have_seen) || options.max_staleness.ns != 0;
}

}  // namespace

Status Rules::check_bounds(const Caller& caller,
                           absl::FunctionRef<Status(const Bounds&)> validate) const {
  Status status = validate(bounds_of(are_large(caller)));
  if (status.ok() || are_large(caller) || !validate(kLargeBounds).ok()) return status;
  return status.with_reason(
      status.reason() +
      (cluster_.replication == Replication::kPaxos
           ? "; version 2 of KV_PROG has higher limits"
           : " with replication " + cluster_.replication_name + "; paxos has higher limits"));
}

Status Rules::check_key(const Caller& caller, std::string_view key) const {
  return check_bounds(caller,
                      [key](const Bounds& bounds) { return kv::validate_key(key, bounds); });
}

Status Rules::check(const Caller& caller, const Write& write) const {
  const Status status = check_bounds(caller, [&write](const Bounds& bounds) {
    return kv::validate_bounds(write.command, bounds);
  });
  return status.ok() ? check_operation(write.command.operation) : status;
}

Status Rules::check(const Caller& caller, const Read& read) const {
  const Status status = check_key(caller, read.key);
  return status.ok() ? check_options(read.options) : status;
}

Status Rules::check(const Caller& caller, const Transact& transact) const {
  const kv::Transaction& transaction = *transact.transaction;
  Status status = check_bounds(caller, [&transaction](const Bounds& bounds) {
    const Status valid = kv::validate_transaction(transaction, bounds);
    return valid.ok() ? kv::fits_command(transaction, {}, bounds) : valid;
  });
  if (status.ok()) status = check_offered(transaction);
  if (!status.ok()) return status;
  if (kv::only_reads(transaction)) return check_options(transact.options);
  status = check_operation(transact.operation);
  if (!status.ok() || !has_options(transact.options, cluster_)) return status;
  return Status::invalid("a transaction that writes has no read options: all are 0");
}

Status Rules::check(const ReadLeases& read) const {
  if (read.query.is_ttl_only && (read.query.all || read.query.wants_keys)) {
    return Status::invalid("a read of a TTL alone is for one lease, without its keys");
  }
  return check_options(read.options);
}

Status Rules::check(const Caller& caller, const Watch& watch) const {
  const kv::Range& range = watch.query.range;
  if (range.is_one_key()) return check_key(caller, range.first);
  if (range.end.empty() || range.first < range.end) return {};
  return Status::invalid("the range is empty: its end is not above its first key");
}

Status Rules::check(const kv::Command& command) const {
  const Status status = check_operation(command.operation);
  if (!status.ok() || command.lease == nullptr) return status;
  return kv::validate_lease_order(command.kind, *command.lease);
}

// Where no states are kept, but writes have a total order, one page can still show one state.
Status Rules::check(const Page& page) const {
  const kv::ReadOptions& options = page.options;
  const Status status = check_options(options);
  if (!status.ok() || backend_.keeps_states()) return status;
  if (backend_.guarantees().total_order) {
    const bool is_eventual = options.consistency == Consistency::kEventual;
    return is_eventual || page.is_first ? Status() : refuse_one_revision();
  }
  if (options.consistency == Consistency::kEventual && options.max_staleness.ns > 0) {
    return needs("paxos", "a listing with a bound on its staleness", "ask without one", cluster_);
  }
  return options.consistency == Consistency::kEventual ? Status() : refuse_one_revision();
}

Status Rules::check_page_read(const kv::ReadOptions& options, bool has_next_page) const {
  const bool is_cut =
      has_next_page && !backend_.keeps_states() && options.consistency != Consistency::kEventual;
  return is_cut ? refuse_one_revision() : Status();
}

Status Rules::status_of(const kv::Applied& applied) const {
  switch (applied.outcome) {
    case kv::Applied::Outcome::kApplied:
      return {};
    case kv::Applied::Outcome::kNotFound:
      return {StatusCode::kNotFound, applied.result == nullptr ? "no such key" : *applied.result};
    case kv::Applied::Outcome::kExpired:
      return {StatusCode::kExpired,
              "the epoch of the operation id is over: the write was not applied now, and it is "
              "unknown whether it was before; SESSION returns the sequence to continue with"};
    case kv::Applied::Outcome::kInvalid:
      return refusal_of(StatusCode::kInvalid, applied);
    case kv::Applied::Outcome::kOverLimit:
      return refusal_of(StatusCode::kOverLimit, applied);
    case kv::Applied::Outcome::kOverSize:
      // The result itself must be the same in every release.
      return {
          StatusCode::kOverLimit,
          refusal_of(StatusCode::kOverLimit, applied).reason() + "; 'rkv du' shows what fills it",
          Cause::kStoreFull};
    case kv::Applied::Outcome::kDenied:
      return refusal_of(StatusCode::kDenied, applied);
    case kv::Applied::Outcome::kFull:
      // A replica may have proposed the write twice, to two leaders: the second copy may still find
      // room.
      return refusal_of(
          backend_.guarantees().total_order ? StatusCode::kUnknown : StatusCode::kBusy, applied);
  }
  RKV_CHECK(false, "an outcome out of range");
}

Status Rules::check_options(const kv::ReadOptions& options) const {
  switch (options.consistency) {
    case Consistency::kLinearizable:
    case Consistency::kEventual:
      return {};
    case Consistency::kSequential:
      if (backend_.guarantees().total_order) return {};
      return needs("paxos", "sequential consistency", "use --consistency linearizable or eventual",
                   cluster_);
  }
  return Status::invalid("the unknown consistency " +
                         std::to_string(static_cast<int>(options.consistency)));
}

// Whether the replication protocol supports this transaction.
Status Rules::check_offered(const kv::Transaction& transaction) const {
  if (!backend_.guarantees().atomic) {
    return needs("paxos or 2pc", "a transaction", "change one key at a time with PUT and DEL",
                 cluster_);
  }
  if (backend_.guarantees().total_order) return {};
  if (kv::needs_total_order(transaction)) {
    return needs("paxos", "a transaction that compares revisions or removes a range",
                 "compare versions or values, and remove each key by a step of its own", cluster_);
  }
  const std::size_t keys = kv::keys_of(transaction).size();
  if (keys <= kTxnKeysMax) return {};
  return {StatusCode::kOverLimit, "the transaction is about " + std::to_string(keys) +
                                      " keys, and with replication " + cluster_.replication_name +
                                      " the limit is " + std::to_string(kTxnKeysMax)};
}

Status Rules::refuse_one_revision() const {
  const char* const what = backend_.guarantees().total_order
                               ? "a listing of several pages at one revision"
                               : "a listing at one revision";
  return needs("paxos", what, "use --consistency eventual: each page is what the replica has then",
               cluster_);
}

kv::ReadOptions used_options(kv::ReadOptions options) {
  if (options.consistency == Consistency::kEventual) {
    options.seen = 0;
  } else {
    options.max_staleness = {};
  }
  return options;
}

}  // namespace rkv::api
