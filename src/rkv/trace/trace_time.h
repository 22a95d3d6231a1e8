#pragma once

#include <string>
#include <vector>

#include "base/time.h"
#include "rkv/trace/trace_order.h"
#include "rkv/trace/trace_tries.h"

namespace rkv::cli {

// A part of the time that a command took.
struct TimeShare {
  std::string where;  // "on the disk of replica 3"
  Duration time;
};

// Where the time of a trace went.
struct TimeSummary {
  Duration total;
  std::vector<TimeShare> shares = {};  // the longest first; they add up to the total
  std::string line = {};
};

// For one command, after match_tries(). The total is the time from its first try to `ended_at`,
// when it returned. Each moment belongs to the youngest open try. Within a try, it follows the
// critical path: from the reply back to the call, through the steps that each one has waited for.
// So a slow replica outside the quorum does not count.
TimeSummary summarize_command(const std::vector<TracedTry>& tries,
                              const std::vector<OrderedStep>& steps, Duration ended_at);

// For the steps of all clients. It names the slowest call and the slowest sync, and has no shares.
TimeSummary summarize_period(const std::vector<OrderedStep>& steps, Duration period);

}  // namespace rkv::cli
