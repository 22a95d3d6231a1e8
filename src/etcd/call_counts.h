#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "base/latency_counts.h"
#include "base/metrics.h"
#include "base/time.h"
#include "etcd/failure_window.h"
#include "etcd/proto/errors.h"
#include "etcd/proto/methods.h"

namespace rkv::etcd {

// Counts the calls of etcd's clients, and how long they take. For the loop's thread.
class CallCounts {
 public:
  void ended(const Method& method, Code code, Duration took);
  void left_out(const LeftOut& kind) { ++left_out_[kind.name]; }
  // An answer about the data, such as "compacted" or "no such lease", is no failure.
  CallTotals totals() const;
  // The object must outlive the use of the registry.
  void add_to(Metrics& metrics) const;

 private:
  std::map<std::pair<const Method*, Code>, std::uint64_t> counts_;
  std::map<std::string_view, std::uint64_t> left_out_;
  LatencyCounts reads_;
  LatencyCounts writes_;
};

}  // namespace rkv::etcd
