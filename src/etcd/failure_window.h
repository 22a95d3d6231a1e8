#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

namespace rkv::etcd {

// The calls since the start of a gateway.
struct CallTotals {
  std::uint64_t ended = 0;
  std::uint64_t failed = 0;  // or denied
};

// Tells whether most of the latest calls have failed. Pure.
class FailureWindow {
 public:
  static constexpr std::size_t kSteps = 15;
  static constexpr std::uint64_t kFailuresMin = 10;  // fewer may be a person's typos

  void add_step(const CallTotals& totals) {
    if (totals_.size() > kSteps) totals_.pop_front();
    totals_.push_back(totals);
  }

  bool mostly_fails() const {
    const std::uint64_t failed = totals_.back().failed - totals_.front().failed;
    return failed >= kFailuresMin && 2 * failed > totals_.back().ended - totals_.front().ended;
  }

 private:
  std::deque<CallTotals> totals_ = {CallTotals()};
};

}  // namespace rkv::etcd
