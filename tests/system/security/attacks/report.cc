#include "report.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <thread>

#include "bench/page.h"

namespace rkv::attacks {
namespace {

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

bench::TablePlace place_in(const std::string& path) {
  return {path, "Attacks",
          table_row("attack", "ms  MiB CPU", "libtirpc", "what the attacker does")};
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

void check_has_table(const std::string& path) { bench::check_has_table(place_in(path)); }

void write_table(const std::string& path, const std::vector<Line>& lines) {
  std::string rows;
  for (const Line& line : lines) {
    rows += table_row(std::string(line.attack->name) + (line.attack->stock_fails ? "*" : ""),
                      rkvd_cells(line), verdict_at(line, Kind::kStock), line.attack->what);
  }
  bench::replace_table(
      place_in(path), rows,
      fmt::format("Measured on a machine with {} cores.", std::thread::hardware_concurrency()));
}

}  // namespace rkv::attacks
