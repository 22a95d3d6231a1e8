#pragma once

#include <algorithm>

#include "base/ids.h"
#include "base/time.h"
#include "replication/protocol/protocol.h"

namespace rkv::replica {

// Judges whether a replica learns of writes as they happen, for the times in its history. After a
// start, an election, a silence of the leader or a pause of the process, its connections may still
// deliver old messages.
class Freshness {
 public:
  static constexpr Duration kDoubt = seconds(1);

  explicit Freshness(ReplicaId self) : self_(self) {}

  void begin_turn(TimePoint now, const protocol::Role& role) {
    is_leader_ = role.leader == self_;
    is_late_ = due_ != kNever && now > due_ + kDoubt;
    if (is_late_ || role.leader == ReplicaId{} || now > role.in_touch_until)
      doubts_until_ = now + kDoubt;
  }
  // A write of its own client is chosen. At the leader that ends a doubt; returns whether it has.
  bool confirm() {
    if (!is_leader_ || is_late_ || doubts_until_ == kLongAgo) return false;
    doubts_until_ = kLongAgo;
    return true;
  }
  // `next_turn`: when the next one is due at the latest.
  void end_turn(TimePoint now, TimePoint next_turn) { due_ = std::max(now, next_turn); }

  bool is_current(TimePoint now) const { return now >= doubts_until_; }

 private:
  const ReplicaId self_;
  bool is_leader_ = false;
  TimePoint due_ = kLongAgo;
  TimePoint doubts_until_ = kNever;
  bool is_late_ = false;
};

}  // namespace rkv::replica
