#pragma once

#include <cstddef>
#include <string>

#include "rkv/trace/trace_report.h"

namespace rkv::cli {

constexpr std::size_t kPlottedStepsMax = 1000;  // the picture says how many more there are

// A sequence diagram as an SVG file: a column for the client and for each replica, and a row for
// each step. The line of a replica ends where it stops answering, and arrows do not reach it then.
// It has no script, and loads nothing.
std::string trace_plot(const TraceReport& report);

}  // namespace rkv::cli
