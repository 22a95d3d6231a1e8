#include "rkv/bench/bench_figures.h"

#include <algorithm>
#include <utility>

namespace rkv::cli {
namespace {

double per_second(std::uint64_t count, Duration span) {
  return span.ns > 0 ? static_cast<double>(count) * 1e9 / static_cast<double>(span.ns) : 0;
}

void add_to(BenchInterval& sum, const BenchInterval& interval) {
  sum.latencies.add(interval.latencies);
  sum.errors += interval.errors;
}

}  // namespace

double BenchInterval::operations_per_second() const {
  return per_second(latencies.total(), length);
}

BenchInterval& BenchTimeline::at(Duration time) {
  time = std::max(time, Duration{});
  while (time.ns / length_.ns >= static_cast<std::int64_t>(kIntervalsMax)) merge_neighbours();
  const auto index = static_cast<std::size_t>(time.ns / length_.ns);
  if (index >= intervals_.size()) intervals_.resize(index + 1);
  return intervals_[index];
}

void BenchTimeline::merge_neighbours() {
  const auto factor = static_cast<std::size_t>(next_factor_);
  std::vector<BenchInterval> merged((intervals_.size() + factor - 1) / factor);
  for (std::size_t i = 0; i < intervals_.size(); ++i) add_to(merged[i / factor], intervals_[i]);
  intervals_ = std::move(merged);
  length_ = length_ * next_factor_;
  next_factor_ = next_factor_ == 2 ? 5 : 2;
}

std::vector<BenchInterval> BenchTimeline::intervals(Duration elapsed,
                                                    std::size_t intervals_max) const {
  BenchTimeline timeline = *this;
  if (elapsed.ns > 0) timeline.at({elapsed.ns - 1});  // nothing may have ended at the end
  while (timeline.intervals_.size() > intervals_max) timeline.merge_neighbours();
  std::vector<BenchInterval> result = std::move(timeline.intervals_);
  Duration last = elapsed - timeline.length_ * (static_cast<std::int64_t>(result.size()) - 1);
  // The last answers come a moment after the time is over: they are no interval of their own.
  if (result.size() > 1 && last < timeline.length_ / 2) {
    add_to(result[result.size() - 2], result.back());
    result.pop_back();
    last = last + timeline.length_;
  }
  for (BenchInterval& interval : result) interval.length = timeline.length_;
  if (!result.empty()) result.back().length = last;
  return result;
}

void BenchFigures::add(bool is_get, Duration time, Duration latency, const Status& status) {
  BenchInterval& interval = timeline.at(time);
  if (!status.ok()) {
    ++interval.errors;
    BenchErrors& kind = errors[status.code()];
    if (kind.count++ == 0) kind.first_reason = status.reason();
    return;
  }
  const auto latency_ns = static_cast<std::uint64_t>(std::max(latency, Duration{}).ns);
  interval.latencies.add(latency_ns);
  (is_get ? gets : puts).add(latency_ns);
}

double BenchFigures::operations_per_second() const { return per_second(operations(), elapsed); }

std::uint64_t BenchFigures::error_count() const {
  std::uint64_t count = 0;
  for (const auto& [code, kind] : errors) count += kind.count;
  return count;
}

}  // namespace rkv::cli
