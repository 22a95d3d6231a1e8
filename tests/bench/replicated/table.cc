#include "table.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <regex>
#include <thread>
#include <utility>

#include "base/version.h"

namespace rkv::bench {
namespace {

std::string number(double value) {
  return value >= 100 ? grouped(static_cast<std::size_t>(std::llround(value)))
                      : fmt::format("{:.3g}", value);
}

// Without trademarks and filler words, so that the caption fits a line.
std::string processor_name() {
  const std::regex filler(R"(\((R|TM)\)| (CPU|Processor|@))");
  std::ifstream file("/proc/cpuinfo");
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with("model name")) continue;
    return std::regex_replace(line.substr(line.find(':') + 2), filler, "");
  }
  return "an unknown processor";
}

std::string head_of(const std::vector<std::string>& columns) {
  std::string head = fmt::format("    {:34}", "");
  for (const std::string& column : columns) head += fmt::format(" {:>9}", column);
  for (const std::string& column : columns) {
    if (column == "rkv") continue;
    head += fmt::format(" {:>6}", column == "zookeeper" ? "/zk" : "/" + column);
  }
  return head + "\n";
}

}  // namespace

Runs figures_of(const LoadRuns& runs, const std::function<double(const LoadResult&)>& figure) {
  Runs figures;
  for (const auto& [column, results] : runs) {
    for (const LoadResult& result : results) figures[column].push_back(figure(result));
  }
  return figures;
}

double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

std::string grouped(std::size_t number) {
  std::string digits = std::to_string(number);
  for (std::size_t i = digits.size(); i > 3; i -= 3) digits.insert(i - 3, ",");
  return digits;
}

Table::Table(const Options& options, const std::string& heading, std::vector<std::string> columns)
    : options_(options),
      columns_(std::move(columns)),
      place_{options.table, heading, head_of(columns_)} {
  if (!options.table.empty()) check_has_table(place_);
}

Store& Table::add_cluster(const std::string& column, std::unique_ptr<Store> store) {
  ClosedLoop(*store, data_, store->leader(), {kWrites, 64, kConnections}).populate();
  if (!store->peer_version().empty()) peer_version_ = ", " + store->peer_version();
  return *(stores_[column] = std::move(store));
}

// What a cluster still does in the background must not count.
void Table::wait_until_quiet() const {
  for (const auto& [column, store] : stores_) store->wait_until_quiet();
}

void Table::take_turns(const std::function<void(const std::string&, Store&)>& measure) {
  for (std::size_t run = 0; run < options_.runs; ++run) {
    for (const auto& [column, store] : stores_) {
      wait_until_quiet();
      measure(column, *store);
    }
  }
}

LoadRuns Table::measure(const LoadPlan& plan) {
  LoadRuns runs;
  for (std::size_t run = 0; run < options_.runs; ++run) measure_once(plan, &runs);
  return runs;
}

void Table::measure_once(const LoadPlan& plan, LoadRuns* runs) {
  for (const auto& [column, store] : stores_) {
    wait_until_quiet();
    const LoadResult result = ClosedLoop(*store, data_, store->leader(), plan).run();
    if (result.errors > 0) {
      fmt::print("{}: {} calls of the kind \"{}\" failed\n", column, result.errors,
                 plan.workload.name);
    }
    (*runs)[column].push_back(result);
  }
}

void Table::add_row(const std::string& name, Better better, const Runs& runs) {
  const auto figure = [&runs](const std::string& column) {
    return runs.contains(column) ? median(runs.at(column)) : 0;
  };
  std::string row = fmt::format("    {:34}", name);
  for (const std::string& column : columns_) {
    row += fmt::format(" {:>9}", runs.contains(column) ? number(figure(column)) : "-");
  }
  for (const std::string& column : columns_) {
    if (column == "rkv") continue;
    const double own = figure("rkv");
    const double other = figure(column);
    row += own > 0 && other > 0
               ? fmt::format(" {:>6.3g}", better == Better::kMore ? own / other : other / own)
               : fmt::format(" {:>6}", "-");
  }
  fmt::print("{}{}\n", rows_.empty() ? place_.head : "", row);
  rows_ += row + "\n";
}

void Table::finish() {
  end_clusters();
  replace_table(place_, rows_,
                fmt::format("Medians of {} runs of {:g} s in turns; rkv {}{}, {} cores of {}.",
                            options_.runs, options_.seconds, kSoftwareVersion, peer_version_,
                            std::thread::hardware_concurrency(), processor_name()));
}

}  // namespace rkv::bench
