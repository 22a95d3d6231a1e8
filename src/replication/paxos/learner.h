#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "replication/paxos/acceptor.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/paxos_options.h"
#include "replication/paxos/value.h"

namespace rkv::paxos {

// The learner of "Paxos Made Simple": finds out which values are chosen, in the order of the slots
// and without a gap. It keeps learned values for lagging replicas, until they are truncated.
class Learner {
 public:
  explicit Learner(const Options& options) : options_(options) {}

  // Continues after a start of the process or of this role. The state or `kept` has everything up
  // to `learned`; `kept` has the chosen values of the last slots up to `learned`.
  void recover(Slot learned, std::deque<Value> kept);

  // Stops until recover(). Everything learned must have been taken. A stopped learner keeps no
  // value and learns none.
  void stop();
  bool is_running() const { return is_running_; }

  // Another role or replica reports that every slot up to `chosen` is chosen, and that the slots
  // not learned yet were proposed at `ballot`. Learns from this replica's own votes of that ballot:
  // a proposer proposes one value for a slot at a ballot, so that value is the chosen one. A vote
  // of any other ballot may be for a value that was never chosen. Returns the last slot learned.
  Slot learn_up_to(Slot chosen, const Ballot& ballot, const Acceptor& acceptor);
  // The chosen value of the slot after the last one learned.
  void learn(Value value);

  Slot learned() const { return learned_; }
  // The last slot known to be chosen. Values above learned() must be fetched.
  Slot known_chosen() const { return known_chosen_; }
  // Values up to this slot are not kept any more. Does not change while the learner is stopped.
  Slot truncated() const { return is_running_ ? learned_ - kept_.size() : truncated_at_stop_; }
  // The log need not hold chosen values up to this slot: the saved state has them.
  Slot log_truncated() const { return std::min(truncated() - dropped_.slots, saved_); }
  const Value& value(Slot slot) const;
  // False if another value is known to be chosen for the slot. A stopped learner has no values to
  // compare: it answers false for every slot that it has learned and not truncated.
  bool may_be_chosen(Slot slot, const Value& candidate) const;

  // Calls `apply(slot, value)` for everything learned since the last call, in the order of the
  // slots.
  template <typename Apply>
  void take_learned(Apply apply) {
    while (taken_ < learned_) {
      ++taken_;
      apply(taken_, value(taken_));
    }
  }

  // The state on disk includes everything up to this slot, so the log need not hold it.
  void saved(Slot slot) { saved_ = slot; }
  Slot last_saved() const { return saved_; }
  // Drops values beyond the limits of Options that the saved state has. Returns true if
  // log_truncated() has grown. Keeps less if the disk is nearly full.
  bool truncate(bool disk_has_room = true);
  // Drops values up to a slot that no member needs, at most kDropsMax. They leave only the memory:
  // the log has them until truncate() reaches them.
  void drop(Slot up_to);
  bool may_drop(Slot up_to) const;
  static constexpr std::size_t kDropsMax = 4096;
  // The bytes of the values that are kept.
  std::size_t kept_bytes() const { return kept_bytes_; }

 private:
  // Consecutive slots whose values only the log has.
  struct Dropped {
    std::uint64_t slots = 0;
    std::size_t bytes = 0;
  };

  const Options& options_;
  std::deque<Value> kept_;  // of the slots up to learned_
  std::size_t kept_bytes_ = 0;
  std::deque<Dropped> dropped_runs_;  // of the slots before kept_
  Dropped dropped_;                   // their sum
  Slot learned_ = 0;
  Slot known_chosen_ = 0;
  Slot taken_ = 0;
  Slot saved_ = 0;
  bool is_running_ = true;
  Slot truncated_at_stop_ = 0;
};

}  // namespace rkv::paxos
