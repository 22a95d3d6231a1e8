#pragma once

#include <cstdint>
#include <string>

#include "rkv/bench/bench_figures.h"
#include "rkv/syntax/bench_options.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// A run of `rkv bench`.
struct BenchRun {
  std::string workload;  // put, get or mix
  std::uint64_t reads_percent = 0;
  BenchOptions options;
  std::string key_prefix;
  BenchFigures figures;
  std::uint64_t keys_left = 0;  // keys that could not be removed
};

// "mix of 50 % gets, 10000 keys, values of 128 bytes, 64 in flight, 8 connections".
std::string describe(const BenchRun& run);

// The result for people, in several lines.
std::string bench_text(const BenchRun& run, OutputFormat format);

// The result as a JSON object; docs/performance.txt lists its fields.
std::string bench_json(const BenchRun& run);

}  // namespace rkv::cli
