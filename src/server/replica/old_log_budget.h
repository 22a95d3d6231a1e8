#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/env/log_device.h"
#include "base/thresholds.h"
#include "base/time.h"

namespace rkv::replica {

// Decides how much of the truncated log stays on disk for lagging replicas. Pure.
class OldLogBudget {
 public:
  static constexpr std::uint64_t kPartOfState = 4;      // that is usually kept
  static constexpr std::uint64_t kPartLeftFree = 8;     // of the state: for its merges and reserve
  static constexpr Duration kAfterRead = seconds(120);  // see keep_more()

  // `bytes_min`: Limits::old_log_bytes_min.
  explicit OldLogBudget(std::uint64_t bytes_min) : bytes_min_(bytes_min) {}

  // Another replica receives the whole state, and needs the writes after it. Until then, as many
  // bytes more are kept as the state has. That lasts while reads of the log follow one another
  // within kAfterRead, because the other replica is then catching up.
  void keep_more(TimePoint until) { more_until_ = std::max(more_until_, until); }
  void note_read() { was_read_ = true; }

  // A replica that needs a state keeps nothing: it needs the room, and afterwards it cannot trust
  // these records any more.
  env::LogDevice::OldLimits limits(TimePoint now, std::uint64_t state_bytes, bool needs_state) {
    const bool keeps_more = now < more_until_;
    if (std::exchange(was_read_, false) && keeps_more) keep_more(now + kAfterRead);
    if (bytes_min_ == 0 || needs_state) return {};
    const std::uint64_t usual =
        std::max(bytes_min_, std::min(state_bytes / kPartOfState, thresholds().old_log_bytes));
    return {usual + (keeps_more ? state_bytes : 0), state_bytes / kPartLeftFree};
  }

 private:
  const std::uint64_t bytes_min_;
  TimePoint more_until_ = kLongAgo;
  bool was_read_ = false;  // since the last limits()
};

}  // namespace rkv::replica
