#include "rkv/history/undo_run.h"

#include <optional>
#include <string>
#include <tuple>

#include "rkv/io/stop_signals.h"

namespace rkv::cli {
namespace {

UndoKey::Verdict write_of(const UndoKey& key) {
  return key.wanted.exists() ? UndoKey::Verdict::kPut : UndoKey::Verdict::kRemove;
}

// `source` gets a function that takes each key. The last batch may be empty.
Status in_batches(const auto& source, absl::FunctionRef<Status(UndoBatch batch)> take) {
  UndoBatch batch;
  const Status found = source([&](UndoKey key) {
    Status status = batch.has_room_for(key) ? Status() : take(std::exchange(batch, {}));
    batch.keys.push_back(std::move(key));
    return status;
  });
  return found.ok() ? take(std::move(batch)) : found;
}

}  // namespace

// The present values may be too long for one answer.
Status UndoRun::read_entries(std::span<UndoKey* const> keys) {
  std::vector<std::string> names;
  for (const UndoKey* each : keys) names.push_back(each->key);
  const client::ReadManyOutcome read = client_.get_many(names, {.wants_leases = true});
  if (read.status.code() == StatusCode::kOverLimit && keys.size() > 1) {
    const Status status = read_entries(keys.first(keys.size() / 2));
    return status.ok() ? read_entries(keys.subspan(keys.size() / 2)) : status;
  }
  for (std::size_t i = 0; i < read.entries.size(); ++i) keys[i]->see_entry(read.entries[i]);
  return read.status;
}

Result<bool> UndoRun::may_use(kv::LeaseId lease) {
  if (usable_leases_.contains(lease)) return usable_leases_[lease];
  const Status status = client_.read_leases({.id = lease}).status;
  const bool is_lost =
      status.code() == StatusCode::kNotFound || status.code() == StatusCode::kDenied;
  if (!status.ok() && !is_lost) return status;
  return usable_leases_[lease] = status.ok();
}

// Only the keys to write stay in the batch. `listener` gets the others.
Status UndoRun::judge(UndoBatch& batch, bool reads_all, Listener listener) {
  std::vector<UndoKey*> unread;
  for (UndoKey& each : batch.keys) {
    if (reads_all || each.may_have_value()) unread.push_back(&each);
  }
  Status status = read_entries(unread);
  if (!status.ok()) return status;
  usable_leases_.clear();
  for (UndoKey& each : std::exchange(batch.keys, {})) {
    const UndoKey::Verdict verdict = each.verdict(settings_.with_leases, [&](kv::LeaseId lease) {
      const Result<bool> may = may_use(lease);
      status = may.status();
      return may.ok() && may.value();
    });
    if (!status.ok()) return status;
    verdict == write_of(each) ? batch.keys.push_back(std::move(each)) : listener(each, verdict);
  }
  return {};
}

// ---- The plan ----

Status UndoRun::plan(const client::Range& range, const UndoSpan& span, Listener listener) {
  return in_batches([&](const auto& add) { return find_undo_keys(client_, range, span, add); },
                    [&](UndoBatch batch) { return plan_batch(std::move(batch), listener); });
}

Status UndoRun::plan_batch(UndoBatch batch, Listener listener) {
  Status status = judge(batch, false, listener);
  for (const UndoKey& each : batch.keys) {
    if (!status.ok()) break;
    listener(each, write_of(each));
    if (!settings_.is_dry) status = plan_.add(each);
  }
  return status;
}

// A read cannot tell that a key has come back and was deleted again.
Status UndoRun::plan_again(const LaterDeletes& deletes, Listener listener) {
  const auto take = [&](UndoBatch batch) {
    for (UndoKey& each : batch.keys) {
      each.is_changed = each.number < plan_.finished() || deletes.contains(each.key);
      is_dropped_.push_back(true);
    }
    if (Status status = judge(batch, true, listener); !status.ok()) return status;
    for (const UndoKey& each : batch.keys) {
      is_dropped_[each.number] = false;
      listener(each, write_of(each));
    }
    return Status();
  };
  return in_batches([this](const auto& add) { return plan_.visit(add); }, take);
}

// ---- The writes ----

Status UndoRun::write(LaterDeletes& deletes, Listener listener) {
  const auto take = [&](UndoBatch batch) {
    std::erase_if(batch.keys, [this](const UndoKey& each) {
      return each.number < is_dropped_.size() && is_dropped_[each.number];
    });
    if (batch.keys.empty()) return Status();
    const std::uint64_t end = batch.keys.back().number + 1;
    bool has_changed = false;
    for (UndoKey& each : batch.keys) {
      each.is_changed = deletes.contains(each.key);
      has_changed = has_changed || each.is_changed;
    }
    Status status = has_changed ? judge(batch, true, listener) : Status();
    if (status.ok()) status = write_batch(std::move(batch), deletes, listener);
    if (status.ok()) plan_.note_finished(end);
    return status;
  };
  return in_batches([this](const auto& add) { return plan_.visit(add); }, take);
}

// A transaction fails if a key has changed or a lease has ended, and judge() then drops that key.
// It finds none only if a missing key was put and removed again, so such rounds have a limit.
Status UndoRun::write_batch(UndoBatch batch, LaterDeletes& deletes, Listener listener) {
  constexpr int kIdleRoundsMax = 100;
  for (int idle_rounds = 0; !batch.keys.empty();) {
    if (Status status = StopSignals::check(); !status.ok()) return status;
    client::Transact request;
    for (const UndoKey& each : batch.keys) each.add_to(request.transaction);
    const client::TransactOutcome outcome = client_.call(std::move(request));
    if (outcome.status.ok() && outcome.succeeded) {
      written_ = {written_.last == 0 ? outcome.position : written_.first, outcome.position};
      // A failure leaves a gap, and the keys are named for that.
      std::ignore = deletes.read_up_to(outcome.position - 1);
      deletes.skip_own_write();
      break;
    }
    if (!outcome.status.ok() && outcome.status.code() != StatusCode::kNotFound) {
      return outcome.status;
    }
    const std::size_t count = batch.keys.size();
    if (Status status = judge(batch, true, listener); !status.ok()) return status;
    if (batch.keys.size() == count && ++idle_rounds == kIdleRoundsMax) {
      return Status::unavailable("others put and remove these keys all the time");
    }
  }
  for (const UndoKey& each : batch.keys) {
    const bool came_too_late = !each.present.exists() && deletes.contains(each.key);
    listener(each, came_too_late ? UndoKey::Verdict::kOverwritten : write_of(each));
  }
  return {};
}

}  // namespace rkv::cli
