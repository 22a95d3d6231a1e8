#include "server/replica/state_saver.h"

#include <algorithm>
#include "base/failpoint.h"

namespace rkv::replica {

StateSaver::StateSaver(kv::Store& store, const kv::StateMachine& state_machine, env::LogDevice* log,
                       const protocol::Protocol& protocol, const Limits& limits, TurnQueue& queue)
    : store_(store),
      state_machine_(state_machine),
      log_(log),
      protocol_(protocol),
      limits_(limits),
      queue_(queue),
      saving_(store.applied()) {}

// One range delete can exceed the limit many times, if its keys are long. The next one then waits
// for the end of its save. On a nearly full disk, that save may need the later deletes.
std::uint64_t StateSaver::changes_max() const {
  if (log_ == nullptr) return UINT64_MAX;
  const bool waits =
      removes_much_ && store_.durable() < saving_ && store_.room() == kv::Store::Room::kForAll;
  return saving_changes_ + (waits ? 0 : 2 * limits_.unsaved_bytes_max);
}

void StateSaver::end_turn(TimePoint now) {
  begin_hashes();
  if (log_ == nullptr) {
    store_.write();
    return;
  }
  if (!save_after_) begin_save(now);
  if (!save_after_ || *save_after_ > log_->durable()) return;  // the next sync starts a turn
  save_after_.reset();
  RKV_FAILPOINT(replica_before_save);
  store_.write_frozen();
  RKV_FAILPOINT(replica_after_save);
}

void StateSaver::begin_save(TimePoint now) {
  const std::uint64_t unsaved = store_.applied() - saving_;
  if (unsaved == 0) {
    is_wanted_ = false;
    return;
  }
  if (unsaved_since_ == kNever) unsaved_since_ = now;
  save_at_ = kNever;
  if (store_.durable() < saving_) return;  // the end of that save starts a turn
  // A member list is saved at once: a start may need it to find the other replicas.
  const bool is_urgent =
      is_wanted_ || !hashes_.empty() || store_.wants_write() || store_.members().slot > saving_;
  const std::uint64_t changes = state_machine_.costs().changes;
  if (!is_urgent && unsaved < limits_.applied_unsaved_max &&
      std::max<std::uint64_t>(unsaved_bytes_, changes - saving_changes_) <
          limits_.unsaved_bytes_max &&
      now < unsaved_since_ + limits_.unsaved_age_max) {
    save_at_ = unsaved_since_ + limits_.unsaved_age_max;
    return;
  }
  save_after_ = protocol_.applied_sync();
  if (!save_after_) return;  // a turn starts when it can be logged
  store_.freeze();
  saving_ = store_.applied();
  saving_changes_ = changes;
  removes_much_ =
      state_machine_.removed_key_bytes() - saving_removed_ > 2 * limits_.unsaved_bytes_max;
  saving_removed_ = state_machine_.removed_key_bytes();
  unsaved_bytes_ = 0;
  unsaved_since_ = kNever;
}

void StateSaver::save_soon() {
  queue_.want_turn();
  is_asked_ = true;
  is_wanted_ = true;
}

void StateSaver::save_at_stop() {
  if (log_ == nullptr) return;
  const std::optional<protocol::SyncPoint> logged = protocol_.applied_sync();
  if (logged && *logged <= log_->durable()) store_.write();
}

void StateSaver::hash(HashDone done, CallerProbe caller) {
  queue_.want_turn();
  is_asked_ = true;
  hashes_.push_back({store_.applied(), std::move(done), caller});
}

// The store hashes the state on disk.
void StateSaver::begin_hashes() {
  while (!hashes_.empty() && hashes_.front().after <= store_.durable()) {
    const WaitingHash hash = std::move(hashes_.front());
    hashes_.pop_front();
    store_.hash(hash.done, hash.caller);
  }
}

}  // namespace rkv::replica
