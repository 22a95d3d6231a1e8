#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/time.h"
#include "replication/paxos/paxos_options.h"

namespace rkv::paxos {

// The leader's side of the leases. The times at which the acceptors last answered show whether a
// majority still follows this leader, and until when no acceptor of that majority can have promised
// another replica anything.
//
// An acceptor grants a lease when it takes a message, and counts from that moment. The leader
// counts from the earlier moment when it sent the message. It also uses only a part of the lease,
// because its clock may be slow and the acceptor's fast. So the leader's lease always ends first,
// even if the network delays messages.
class LeaderLease {
 public:
  // Each clock may be a twelfth too fast or too slow (model/cluster/clock_error.h). When an
  // acceptor's lease ends by its own clock, 12/13 of the lease may have passed in real time, and
  // 11/13 by the leader's clock.
  static constexpr std::int64_t kUsedOf13 = 11;

  // `majority` is out of `members`, which include the leader itself.
  LeaderLease(const Options& options, std::size_t members, std::size_t majority)
      : length_(options.lease * kUsedOf13 / 13), majority_(majority), heard_(members, kLongAgo) {}

  // A member has answered, as a follower, a message that was sent at this time.
  void heard_from(std::size_t member, TimePoint sent_at) {
    if (sent_at <= heard_[member]) return;
    heard_[member] = sent_at;
    const auto has_majority = [this](TimePoint time) {
      const auto count =
          std::ranges::count_if(heard_, [time](TimePoint other) { return other >= time; });
      return static_cast<std::size_t>(count) >= majority_;
    };
    for (const TimePoint time : heard_) {
      if (time > majority_heard_at_ && has_majority(time)) majority_heard_at_ = time;
    }
  }

  // The latest time such that a majority has answered messages sent then or later.
  TimePoint majority_heard_at() const { return majority_heard_at_; }
  TimePoint holds_until() const { return majority_heard_at() + length_; }

 private:
  const Duration length_;
  const std::size_t majority_;
  std::vector<TimePoint> heard_;
  TimePoint majority_heard_at_ = kLongAgo;  // kept up to date, because each event asks for it
};

}  // namespace rkv::paxos
