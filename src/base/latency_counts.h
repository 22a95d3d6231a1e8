#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "base/time.h"

namespace rkv {

// Durations in a fixed number of buckets, each twice as wide as the one before.
struct LatencyCounts {
  static constexpr Duration kFirstBound = microseconds(25);
  static constexpr std::size_t kBuckets = 20;  // the last one begins at 6.6 s, and has no end

  // The longest duration in a bucket other than the last one.
  static constexpr Duration bound_of(std::size_t bucket) { return {kFirstBound.ns << bucket}; }

  void add(Duration took, std::uint64_t times = 1) {
    const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(took.ns, 1));
    const std::size_t bucket = std::bit_width((ns - 1) / kFirstBound.ns);
    counts[std::min(bucket, kBuckets - 1)] += times;
    sum_s += static_cast<double>(ns * times) / 1e9;
  }

  std::array<std::uint64_t, kBuckets> counts{};
  double sum_s = 0;
};

}  // namespace rkv
