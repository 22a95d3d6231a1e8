#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>
#include <utility>

#include "base/time.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/paxos_options.h"

namespace rkv::paxos {

// Limits the bytes of values that a leader has open at once, to about as much as the disks of a
// majority can write within kTarget. More would queue at the disks, and delay promises and the next
// election. The limit doubles while values are chosen quickly, and is halved when one takes longer
// than kTarget beyond the round trip to a majority.
class Pace {
 public:
  static constexpr Duration kTarget = milliseconds(100);
  static constexpr std::size_t kBytesMin = std::size_t{512} << 10;

  explicit Pace(const Options& options)
      : short_value_bytes_(options.short_value_bytes),
        bytes_max_(options.window_bytes_max),
        bytes_(std::min(2 * kBytesMin, bytes_max_)) {}

  std::size_t bytes() const { return bytes_; }

  // Of the values over Options::short_value_bytes that are not chosen yet.
  std::size_t long_bytes() const { return long_bytes_; }

  // A majority has answered a message after this time.
  void saw_round_trip(Duration time) { round_trip_ = std::min(round_trip_.value_or(time), time); }
  // Measures one value at a time.
  void proposed(Slot slot, std::size_t size, TimePoint now) {
    if (size > short_value_bytes_) long_bytes_ += long_values_.emplace_back(slot, size).second;
    if (watched_ != 0) return;
    watched_ = slot;
    since_ = now;
  }
  void chosen(Slot slot, TimePoint now) {
    for (; !long_values_.empty() && long_values_.front().first <= slot; long_values_.pop_front())
      long_bytes_ -= long_values_.front().second;
    if (watched_ == 0 || slot < watched_) return;
    watched_ = 0;
    const Duration took = now - since_ - round_trip_.value_or(Duration());
    if (took > kTarget) {
      bytes_ = std::max(bytes_ / 2, std::min(kBytesMin, bytes_max_));
    } else if (took < kTarget / 2) {
      bytes_ = std::min(bytes_ * 2, bytes_max_);
    }
  }

 private:
  const std::size_t short_value_bytes_;
  const std::size_t bytes_max_;
  std::size_t bytes_;
  Slot watched_ = 0;  // 0: none
  TimePoint since_;
  std::optional<Duration> round_trip_;                    // the shortest one
  std::deque<std::pair<Slot, std::size_t>> long_values_;  // with their sizes
  std::size_t long_bytes_ = 0;
};

}  // namespace rkv::paxos
