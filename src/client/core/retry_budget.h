#pragma once

#include <algorithm>
#include <cstddef>

#include "base/time.h"

namespace rkv::client {

// Limits how often a client sends writes again that were refused as busy. Without it, an overloaded
// cluster would spend its links and processors on refusals. Each write that is executed earns two
// retries. One retry in each kFreeInterval costs nothing. Reads no clock.
class RetryBudget {
 public:
  static constexpr std::size_t kRetriesAtFirst = 16;
  static constexpr Duration kFreeInterval = milliseconds(100);
  static constexpr Duration kOverloadMemory = seconds(5);

  explicit RetryBudget(std::size_t retries_max) : retries_max_(retries_max) {}

  // A write was executed, this long after it was sent.
  void served(Duration time) {
    retries_ = std::min(retries_ + 2, retries_max_);
    write_time_ = std::max(time, (write_time_ * 7 + time) / 8);
  }
  // False: the retry must wait.
  [[nodiscard]] bool spend(TimePoint now) {
    if (now >= free_at_) {
      free_at_ = now + kFreeInterval;
      return true;
    }
    if (retries_ == 0) return false;
    --retries_;
    return true;
  }
  // A write was refused as busy, or has had no answer within `time`.
  void refused(TimePoint now) { overloaded_until_ = now + kOverloadMemory; }
  void timed_out(Duration time) { write_time_ = std::max(write_time_, time); }
  // The time that a write needs to be worth sending: a little more than the latest ones took. It is
  // 0 unless a write was refused lately.
  Duration time_needed(TimePoint now) const {
    return now < overloaded_until_ ? write_time_ * 5 / 4 : Duration();
  }

 private:
  const std::size_t retries_max_;
  std::size_t retries_ = kRetriesAtFirst;
  TimePoint free_at_ = kLongAgo;
  TimePoint overloaded_until_ = kLongAgo;
  Duration write_time_;
};

}  // namespace rkv::client
