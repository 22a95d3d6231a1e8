#include "report.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <stdexcept>
#include <string_view>
#include <thread>

namespace rkv::attacks {
namespace {

constexpr const char* kHeading = "Attacks";

// The text above the table; at most 100 columns.
constexpr const char* kPreface =
    R"(-------

`make attacks` attacks rkvd and, for comparison, a server that rpcgen makes from the same kv.x and
that runs on svc_run() of libtirpc. It prints all figures and writes this section. Each attack has a
new server on the same machine. Meanwhile a well-behaved client calls NULL, PUT and GET, one call at
a time, every fourth one on a new connection, and checks each answer. The sources of the attacks are
in tests/system/attacks of the source tree.

    ms          the longest call of the well-behaved client while rkvd was attacked
    MiB         the largest growth of the memory of rkvd
    CPU         the processor time of rkvd during the attack, in percent of one core
    libtirpc    its verdict, see below. rkvd has figures if it passed, and else a verdict
    *           libtirpc is known to fail. `make check` tests some of these, and all attacks on rkvd

    passed      Each call of the well-behaved client was answered within 2,000 ms. Memory and
                processor time stayed in bounds: 8 MiB and 75 %, unless the source of the attack has
                others. The attacker was answered as RFC 5531 says, or disconnected at its deadline
    wrong       an answer was wrong
    held        the attacker was not disconnected
    grew        too much memory was used
    spins       too much processor time was used
    stalled     the well-behaved client had a wrong answer, or none in time
    died        the process ended: the main() that rpcgen makes does not ignore SIGPIPE

)";

const Outcome* outcome_at(const Line& line, Kind kind) {
  const auto found = std::find_if(line.outcomes.begin(), line.outcomes.end(),
                                  [kind](const auto& entry) { return entry.first == kind; });
  return found == line.outcomes.end() ? nullptr : &found->second;
}

std::string verdict_at(const Line& line, Kind kind) {
  const Outcome* const outcome = outcome_at(line, kind);
  return outcome == nullptr ? "-" : to_string(outcome->verdict);
}

// The figures if the attack passed, else the verdict.
std::string rkvd_cells(const Line& line) {
  const Outcome* const outcome = outcome_at(line, Kind::kRkvd);
  if (outcome == nullptr || outcome->verdict != Verdict::kPassed) {
    return verdict_at(line, Kind::kRkvd);
  }
  return fmt::format("{:.0f} {:>4.0f} {:>3.0f}", outcome->others.worst_ms,
                     static_cast<double>(outcome->memory_growth) / kMebibyte,
                     outcome->cpu_share * 100);
}

std::string table_row(std::string_view attack, std::string_view rkvd, std::string_view stock,
                      std::string_view what) {
  return fmt::format("{:<19} {:>13} {:>8} {}\n", attack, rkvd, stock, what);
}

}  // namespace

void print_outcome(const Attack& attack, Kind kind, const Outcome& outcome) {
  fmt::print(
      "{:<8} {:<5} {:<19} {:>5} answered, {:.2f} ms median, {:.1f} worst; {:.1f} MiB, {:.0f} "
      "% CPU, {} descriptors\n",
      to_string(outcome.verdict), to_string(kind), attack.name, outcome.others.answered,
      outcome.others.median_ms, outcome.others.worst_ms,
      static_cast<double>(outcome.memory_growth) / kMebibyte, outcome.cpu_share * 100,
      outcome.descriptors);
  if (!outcome.problem.empty()) fmt::print("         {}\n", outcome.problem);
  std::fflush(stdout);
}

std::string text_above_table(const std::string& path) {
  std::ifstream page(path);
  std::string above;
  for (std::string line; std::getline(page, line);) {
    if (line == kHeading) return above;
    above += line + '\n';
  }
  throw std::runtime_error(path + " has no line \"" + kHeading + "\", where the table begins");
}

void write_table(const std::string& path, const std::vector<Line>& lines) {
  const std::string above = text_above_table(path);
  std::ofstream page(path);
  page << above << kHeading << '\n' << kPreface;
  page << table_row("attack", "ms  MiB CPU", "libtirpc", "what the attacker does");
  for (const Line& line : lines) {
    page << table_row(std::string(line.attack->name) + (line.attack->stock_fails ? "*" : ""),
                      rkvd_cells(line), verdict_at(line, Kind::kStock), line.attack->what);
  }
  page << fmt::format("\nMeasured on a machine with {} cores.\n",
                      std::thread::hardware_concurrency());
  if (!page.flush()) throw std::runtime_error("cannot write " + path);
}

}  // namespace rkv::attacks
