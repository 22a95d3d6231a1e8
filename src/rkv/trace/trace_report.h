#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "rkv/trace/trace_collector.h"
#include "rkv/trace/trace_order.h"
#include "rkv/trace/trace_time.h"
#include "rkv/trace/trace_tries.h"

namespace rkv::cli {

// A trace as the user gets it.
struct TraceReport {
  std::string replication;
  std::vector<TracedReplica> replicas;
  std::vector<OrderedStep> lines;  // see lines_of()
  TimeSummary time;
  std::vector<std::string> legend = {};  // see legend_of()
  Duration zero = {};                    // the time 0 of the lines, by the collector's clock
};

// The steps to print, with times that count from `zero`. Each message appears once: when it was
// sent, or when it arrived if its sender is not in the trace. Their indexes are void.
std::vector<OrderedStep> lines_of(std::vector<OrderedStep> steps, Duration zero);

// Lines that name the procedures of kv.x behind the arrows. Without tries, PUT is the example.
std::vector<std::string> legend_of(const std::vector<TracedTry>& tries);

// The lines below the steps: the legend, the notes about the replicas, and then the time.
std::vector<std::string> footer_of(const TraceReport& report);
// "1.234": milliseconds.
std::string time_of_line(const TraceStep& step);

// With `is_drawn`, the steps are in a drawn table.
std::string trace_text(const TraceReport& report, bool is_drawn);
// Its field "result" is null.
Json trace_json(const TraceReport& report);

}  // namespace rkv::cli
