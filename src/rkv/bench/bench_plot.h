#pragma once

#include <string>

#include "rkv/bench/bench_report.h"

namespace rkv::cli {

// Draws the throughput and the latency of a run over time, as an SVG image.
std::string bench_plot(const BenchRun& run);

}  // namespace rkv::cli
