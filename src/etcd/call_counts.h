#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include "base/env/timers.h"
#include "base/latency_counts.h"
#include "base/metrics.h"
#include "base/time.h"
#include "etcd/failure_window.h"
#include "etcd/grpc_counts.h"
#include "etcd/proto/call.h"
#include "etcd/proto/errors.h"
#include "etcd/proto/methods.h"

namespace rkv::etcd {

// Counts the calls of etcd's clients, and how long they take. For the loop's thread.
class CallCounts {
 public:
  // `timers` must outlive the object.
  explicit CallCounts(const env::Timers& timers) : timers_(timers) {}

  // Counts a call that begins now, and sets its on_end. The call may outlive the object, but must
  // not end then.
  void count(const Method& method, Call& call);
  void left_out(const LeftOut& kind) { ++left_out_[kind.name]; }
  // An answer about the data, such as "compacted" or "no such lease", is no failure.
  CallTotals totals() const;
  // The object must outlive the use of the registry.
  void add_to(Metrics& metrics) const;

 private:
  class Counted;

  void ended(const Method& method, Code code, Duration took);

  const env::Timers& timers_;
  std::map<std::pair<const Method*, Code>, std::uint64_t> counts_;
  std::map<std::string_view, std::uint64_t> left_out_;
  LatencyCounts reads_;
  LatencyCounts writes_;
  GrpcCounts grpc_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // calls hold it weakly
};

}  // namespace rkv::etcd
