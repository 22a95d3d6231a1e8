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
  // About the longest time of the latest writes.
  Duration write_time() const { return write_time_; }

 private:
  const std::size_t retries_max_;
  std::size_t retries_ = kRetriesAtFirst;
  TimePoint free_at_ = kLongAgo;
  Duration write_time_;
};

}  // namespace rkv::client
