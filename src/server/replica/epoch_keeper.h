#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"
#include "store/machine/session_table.h"

namespace rkv::replica {

// How long an epoch lasts at least, however full the session table is. Clients can rely on this
// time for their retries.
inline Duration epoch_age_min(Duration age_max) {
  return std::min(seconds(10), Duration{age_max.ns / 10});
}

// Tells when this replica should propose the next epoch of operations: when the session table has
// little room left and the epoch has its least length, or when this replica has led for long enough
// since the last epoch began. So results expire only while a replica leads, which is when clients
// can get answers to their writes and retries. For one thread.
class EpochKeeper {
 public:
  explicit EpochKeeper(Duration age_max) : age_max_(age_max) {}

  // Looks at the table. If true, propose an epoch now, and call proposal_ended() afterwards.
  // `leads`: this replica leads, or may begin writes because the protocol has no leader.
  bool is_due(TimePoint now, bool leads, const kv::SessionTable& sessions);
  void proposal_ended() { is_proposing_ = false; }

  // Whether to call is_due() before next_look(), because there is little room.
  bool is_pressed(const kv::SessionTable& sessions) const {
    return sessions.wants_epoch() && !is_proposing_ && proposed_ != sessions.epoch() + 1;
  }
  // When to call is_due(); kNever if the table has no results to forget.
  TimePoint next_look(const kv::SessionTable& sessions) const {
    return sessions.sessions() == 0 ? kNever : next_look_;
  }

 private:
  const Duration age_max_;
  std::uint64_t epoch_ = 0;     // of the table at the last look
  Duration led_for_;            // since that epoch began
  TimePoint seen_at_ = kNever;  // when that epoch was first seen
  TimePoint looked_at_ = kLongAgo;
  bool was_leading_ = false;  // at the last look
  TimePoint next_look_ = kLongAgo;
  bool is_proposing_ = false;
  std::uint64_t proposed_ = 0;  // the epoch that was proposed since the last look; 0: none
};

}  // namespace rkv::replica
