#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace rkv {

// Counts of numbers in buckets that are 1/128 of their power of two wide: a quantile is exact to
// 0.8 %. Takes memory up to the largest number: 28 KiB for 10 s in nanoseconds.
class Histogram {
 public:
  void add(std::uint64_t number, std::uint64_t times = 1) {
    const std::size_t bucket = bucket_of(number);
    if (bucket >= counts_.size()) counts_.resize(bucket + 1);
    counts_[bucket] += times;
    total_ += times;
    max_ = std::max(max_, number);
  }

  // Adds all numbers of the other one.
  void add(const Histogram& other) {
    if (counts_.size() < other.counts_.size()) counts_.resize(other.counts_.size());
    for (std::size_t i = 0; i < other.counts_.size(); ++i) counts_[i] += other.counts_[i];
    total_ += other.total_;
    max_ = std::max(max_, other.max_);
  }

  // The lower bound of the bucket in which the quantile is; 0 if there are no numbers.
  std::uint64_t quantile(double fraction) const {
    const auto wanted = static_cast<std::uint64_t>(fraction * static_cast<double>(total_));
    std::uint64_t seen = 0;
    for (std::size_t i = 0; i < counts_.size(); ++i) {
      seen += counts_[i];
      if (seen > wanted) return lower_bound_of(i);
    }
    return 0;
  }

  std::uint64_t total() const { return total_; }
  std::uint64_t max() const { return max_; }

 private:
  static constexpr unsigned kBits = 7;
  static constexpr std::size_t kWidth = 1 << kBits;

  static std::size_t bucket_of(std::uint64_t number) {
    if (number < kWidth) return number;
    const auto power = static_cast<unsigned>(std::bit_width(number)) - 1;
    return (power - kBits + 1) * kWidth + (number >> (power - kBits)) - kWidth;
  }
  static std::uint64_t lower_bound_of(std::size_t bucket) {
    if (bucket < kWidth) return bucket;
    return (bucket % kWidth + kWidth) << (bucket / kWidth - 1);
  }

  std::vector<std::uint64_t> counts_;
  std::uint64_t total_ = 0;
  std::uint64_t max_ = 0;
};

}  // namespace rkv
