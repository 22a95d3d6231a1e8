#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "rkv/bench/histogram.h"

namespace rkv::cli {

// What happened in a part of a run.
struct BenchInterval {
  Histogram latencies;  // of the successful operations that ended in it, in ns
  std::uint64_t errors = 0;
  Duration length;  // only the last one is shorter or longer than the others

  double operations_per_second() const;
};

// The intervals of a run. Their number is limited: when there would be too many, neighbours become
// one.
class BenchTimeline {
 public:
  static constexpr std::size_t kIntervalsMax = 200;

  // The interval at this time since the start of the run.
  BenchInterval& at(Duration time);
  // The intervals of a run that took so long, at most `intervals_max`.
  std::vector<BenchInterval> intervals(Duration elapsed, std::size_t intervals_max) const;

 private:
  void merge_neighbours();

  // 0.1 s, then 0.2, 1, 2, 10, 20 s and so on.
  Duration length_ = milliseconds(100);
  std::int64_t next_factor_ = 2;
  std::vector<BenchInterval> intervals_;
};

// The failures of one kind.
struct BenchErrors {
  std::uint64_t count = 0;
  std::string first_reason;
};

// What a run has measured.
struct BenchFigures {
  Histogram gets;  // latencies of successful operations, in ns
  Histogram puts;
  std::map<StatusCode, BenchErrors> errors;
  BenchTimeline timeline;
  Duration elapsed;             // from the start to the last answer
  std::uint64_t not_begun = 0;  // operations that were due, but found no room among those in flight

  // `time`: since the start of the run.
  void add(bool is_get, Duration time, Duration latency, const Status& status);

  std::uint64_t operations() const { return gets.total() + puts.total(); }  // successful ones
  double operations_per_second() const;
  std::uint64_t error_count() const;
};

}  // namespace rkv::cli
