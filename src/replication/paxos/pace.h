#pragma once

#include <algorithm>
#include <cstddef>

#include "base/time.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/paxos_options.h"

namespace rkv::paxos {

// Limits the bytes of values that a leader has open at once, to about as much as the disks of a
// majority can write within kTarget. More would queue at the disks, and delay promises and the next
// election. The limit doubles while values are chosen quickly, and is halved when one takes longer
// than kTarget.
class Pace {
 public:
  static constexpr Duration kTarget = milliseconds(100);
  static constexpr std::size_t kBytesMin = std::size_t{512} << 10;

  explicit Pace(const Options& options)
      : bytes_max_(options.window_bytes_max), bytes_(std::min(2 * kBytesMin, bytes_max_)) {}

  std::size_t bytes() const { return bytes_; }

  // Measures one value at a time.
  void proposed(Slot slot, TimePoint now) {
    if (watched_ != 0) return;
    watched_ = slot;
    since_ = now;
  }
  void chosen(Slot slot, TimePoint now) {
    if (watched_ == 0 || slot < watched_) return;
    watched_ = 0;
    const Duration took = now - since_;
    if (took > kTarget) {
      bytes_ = std::max(bytes_ / 2, std::min(kBytesMin, bytes_max_));
    } else if (took < kTarget / 2) {
      bytes_ = std::min(bytes_ * 2, bytes_max_);
    }
  }

 private:
  const std::size_t bytes_max_;
  std::size_t bytes_;
  Slot watched_ = 0;  // 0: none
  TimePoint since_;
};

}  // namespace rkv::paxos
