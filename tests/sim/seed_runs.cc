#include "sim/seed_runs.h"

#include <fmt/format.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <string_view>

#include "base/parse_number.h"

namespace rkv::sim {
namespace {

std::string crash_line;  // of the seed that runs

void report_crash(int /*signal*/) {
  _exit(write(STDOUT_FILENO, crash_line.data(), crash_line.size()) < 0 ? 2 : 1);
}

}  // namespace

int run_seeds(int argc, char** argv, const char* command, RunOfSeed run_seed) {
  const bool wants_transcript = argc == 4 && argv[3] == std::string_view("--trace");
  const bool has_seeds = argc == 3 || wants_transcript;
  const std::uint64_t first = has_seeds ? parse_number<std::uint64_t>(argv[1]).value_or(0) : 0;
  const std::uint64_t count = has_seeds ? parse_number<std::uint64_t>(argv[2]).value_or(0) : 0;
  if (first == 0 || count == 0) {
    fmt::print(stderr, "usage: {} {} FIRST_SEED COUNT [--trace]\n", argv[0], command);
    return 2;
  }
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  for (const int signal : {SIGABRT, SIGSEGV}) std::signal(signal, report_crash);
  Findings all;
  std::uint64_t failed = 0;
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    crash_line = fmt::format("seed {} FAILED: the program goes on: it has crashed\n", seed);
    const Findings run = run_seed(seed, wants_transcript);
    for (const auto& [rule, what] : run.violations) {
      fmt::print("seed {} FAILED: {}: {}\n", seed, rule, what);
    }
    if (!run.violations.empty()) ++failed;
    for (const auto& [name, number] : run.counts) all.counts[name] += number;
    all.trace_hash ^= run.trace_hash;
  }
  for (const auto& [name, number] : all.counts) fmt::print("{:>10} {}\n", number, name);
  fmt::print("trace {:016x}: {} passed, {} failed\n", all.trace_hash, count - failed, failed);
  return failed == 0 ? 0 : 1;
}

}  // namespace rkv::sim
