#include "report.h"

#include <fmt/core.h>

#include <algorithm>

namespace rkv::bench {
namespace {

// The median of a figure by itself.
template <typename T>
double median(const std::vector<T>& runs, double T::* figure) {
  std::vector<double> values;
  values.reserve(runs.size());
  for (const T& run : runs) values.push_back(run.*figure);
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

LoadResult medians_of(const std::vector<LoadResult>& runs) {
  LoadResult result;
  for (double LoadResult::* figure :
       {&LoadResult::operations_per_second, &LoadResult::p50_us, &LoadResult::p99_us,
        &LoadResult::server_cpu_us, &LoadResult::generator_cpu_us, &LoadResult::peak_memory_mib}) {
    result.*figure = median(runs, figure);
  }
  for (const LoadResult& run : runs) result.errors += run.errors;
  return result;
}

}  // namespace

Report::Report(std::size_t replicas) {
  fmt::print("{} replicas: latencies in microseconds, CPU in milliseconds for 1,000 operations\n\n",
             replicas);
  fmt::print("{:12} {:>6} {:6} {:>10} {:>8} {:>9} {:>9} {:>9} {:>7} {:>7}\n", "workload", "flight",
             "system", "ops/s", "p50", "p99", "servers", "generator", "MiB", "errors");
}

void Report::add(const std::string& system, const LoadPlan& plan,
                 const std::vector<LoadResult>& runs) {
  const LoadResult result = medians_of(runs);
  fmt::print("{:12} {:>6} {:6} {:>10.0f} {:>8.0f} {:>9.0f} {:>9.2f} {:>9.2f} {:>7.0f} {:>7.0f}\n",
             plan.workload.name, plan.in_flight, system, result.operations_per_second,
             result.p50_us, result.p99_us, result.server_cpu_us, result.generator_cpu_us,
             result.peak_memory_mib, result.errors);
}

void Report::print_floor() const {
  if (!floors_.empty()) {
    fmt::print("{:26} {:>19.0f}\n", "floor: a round trip", median(floors_, &Floor::round_trip_us));
    fmt::print("{:26} {:>19.0f}\n", "floor: a sync", median(floors_, &Floor::sync_us));
  }
  fmt::print("\n");
}

std::string to_json(std::size_t replicas, const std::string& system, const LoadPlan& plan,
                    const LoadResult& result) {
  return fmt::format(
      R"({{"replicas":{},"system":"{}","workload":"{}","in_flight":{},"connections":{},)"
      R"("ops_per_s":{:.0f},"p50_us":{:.1f},"p99_us":{:.1f},"server_cpu_us":{:.2f},)"
      R"("generator_cpu_us":{:.2f},"peak_memory_mib":{:.1f},"errors":{:.0f}}})",
      replicas, system, plan.workload.name, plan.in_flight, plan.connections,
      result.operations_per_second, result.p50_us, result.p99_us, result.server_cpu_us,
      result.generator_cpu_us, result.peak_memory_mib, result.errors);
}

std::string to_json(std::size_t replicas, const Floor& floor) {
  return fmt::format(R"({{"replicas":{},"round_trip_us":{:.1f},"sync_us":{:.1f}}})", replicas,
                     floor.round_trip_us, floor.sync_us);
}

}  // namespace rkv::bench
