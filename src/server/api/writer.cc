#include "server/api/writer.h"

#include <fmt/format.h>
#include <algorithm>
#include <cstddef>
#include <string_view>

#include "model/cluster/reasons.h"
#include "store/machine/lease_evaluation.h"

namespace rkv::api {

void Writer::use_levels(kv::Store& store, LevelGate& gate) {
  gate_ = &gate;
  held_.emplace(store);
}

void Writer::hold(const Caller& caller, kv::Command command, DebugLog::Line debug_line,
                  Submitted done) {
  const kv::Transaction* const transaction = command.transaction.get();
  held_->hold(transaction, [this, kept = KeptCaller(caller), command = std::move(command),
                            debug_line = std::move(debug_line),
                            done = std::move(done)](const Status& status) mutable {
    if (status.ok()) return propose(kept.get(), command, 0, std::move(debug_line), std::move(done));
    context_.debug.end(debug_line, status);
    done(status, {});
  });
}

void Writer::await_level(const Caller& caller, kv::Command command, DebugLog::Line debug_line,
                         Submitted done) {
  gate_->pass(kLevel050, [this, kept = KeptCaller(caller), command = std::move(command),
                          debug_line = std::move(debug_line),
                          done = std::move(done)](const Status& status) mutable {
    if (status.ok()) return submit(kept.get(), command, 0, std::move(debug_line), std::move(done));
    writes_.begin(context_.loop.now());
    note_write(kind_of(command), status);
    context_.debug.end(debug_line, status);
    done(status, {});
  });
}

Status Writer::check_memory(const kv::Command& command) const {
  const kv::Store* const store = context_.backend.store();
  const kv::MemoryUse use = store == nullptr ? kv::MemoryUse() : store->memory_use();
  if (!use.has_room_for_keys && command.kind != kv::Command::Kind::kDel &&
      kind_of(command) == WriteWatch::Kind::kAdds) {
    return Status::unavailable(full_memory_of(context_.cluster.self));
  }
  if (use.has_room_for_leases) return {};
  const bool adds_to_leases =
      command.kind == kv::Command::Kind::kGrant ||
      (command.transaction != nullptr && kv::first_lease_of(*command.transaction) != 0);
  if (!adds_to_leases) return {};
  return {
      StatusCode::kOverLimit,
      fmt::format("leases and their keys take half of the cache of replica {}: let some end, or "
                  "raise rkvd --memory-mb",
                  context_.cluster.self.value),
      Cause::kStoreFull};
}

// This replica proposes the epoch itself, because the leader does not know its callers. Without a
// total order, a write without an operation id is not remembered.
Result<ResultShares::Ticket> Writer::take_share(const Caller& caller, const kv::Command& command) {
  if (Status status = check_memory(command); !status.ok()) {
    if (status.cause() == Cause::kStoreFull) ++writes_store_full_;
    return status;
  }
  replica::Manager* const keeper = context_.backend.keeper_of_results();
  if (keeper == nullptr) return ResultShares::Ticket{0};
  const TimePoint now = context_.loop.now();
  const std::size_t bytes = result_sizes_.expect(
      command, [keeper](std::string_view key) { return keeper->store().value_size(key); }, now);
  if (command.operation.client == 0 && !keeper->guarantees().total_order) {
    return ResultShares::Ticket{0};
  }
  Result<ResultShares::Ticket> share = shares_.begin(
      {command.operation, bytes, std::max<std::size_t>(context_.cluster.replicas.size(), 1)},
      [&] { return context_.authorizer.account_of(caller); }, keeper->sessions(), now);
  if (shares_.take_wish_for_epoch(replica::epoch_age_min(keeper->limits().epoch_age_max), now)) {
    keeper->propose_epoch();
  }
  return share;
}

// Everybody who may ask for the status sees this reason. Those of Redis name keys.
void Writer::note_write(WriteWatch::Kind kind, const Status& status) {
  if (status.code() == StatusCode::kDenied) static_cast<void>(context_.audit.denied({}, status));
  if (status.cause() == Cause::kStoreFull) ++writes_store_full_;
  const bool names_key = status.code() == StatusCode::kInternal &&
                         (context_.cluster.replication == Replication::kRedis ||
                          context_.cluster.replication == Replication::kRedisCluster);
  if (!names_key) return writes_.end(kind, status, context_.loop.now());
  writes_.end(kind, Status::internal("an error in Redis, whose reason only the client was told"),
              context_.loop.now());
}

// Without transactions, a del is the only write that can be tried without changing a key. So there
// its success must end a report. Such a backend names a full disk in its role.
WriteWatch::Kind Writer::kind_of(const kv::Command& command) const {
  const auto adds = [](const kv::Step& step) {
    using enum kv::Step::Kind;
    return step.kind == kPut || step.kind == kIncr || step.kind == kAppend;
  };
  if (kv::is_lease_command(command) && command.kind != kv::Command::Kind::kGrant) {
    return WriteWatch::Kind::kOnlyRemoves;
  }
  const kv::Transaction* const transaction = command.transaction.get();
  const bool only_removes =
      transaction == nullptr
          ? command.kind == kv::Command::Kind::kDel && context_.backend.guarantees().atomic
          : std::ranges::none_of(transaction->then, adds) &&
                std::ranges::none_of(transaction->otherwise, adds);
  return only_removes ? WriteWatch::Kind::kOnlyRemoves : WriteWatch::Kind::kAdds;
}

}  // namespace rkv::api
