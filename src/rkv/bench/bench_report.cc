#include "rkv/bench/bench_report.h"

#include <fmt/format.h>

#include <array>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "base/counted.h"
#include "base/json.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

constexpr std::size_t kLinesMax = 20;  // of the table over time

struct Quantile {
  std::string_view name;   // of the column
  std::string_view field;  // of the JSON object
  double fraction;
};
constexpr std::array kQuantiles = {Quantile{"p50", "p50", 0.5}, Quantile{"p90", "p90", 0.9},
                                   Quantile{"p99", "p99", 0.99}, Quantile{"p99.9", "p99_9", 0.999}};

using Cells = std::vector<std::string>;

std::string in_ms(std::uint64_t latency_ns) {
  return fmt::format("{:.3f}", static_cast<double>(latency_ns) / 1e6);
}

Histogram all_latencies(const BenchFigures& figures) {
  Histogram all = figures.gets;
  all.add(figures.puts);
  return all;
}

void add_latencies(std::vector<Cells>& rows, std::string_view name, const Histogram& latencies) {
  if (latencies.total() == 0) return;
  Cells row = {std::string(name), std::to_string(latencies.total())};
  for (const Quantile& each : kQuantiles) row.push_back(in_ms(latencies.quantile(each.fraction)));
  row.push_back(in_ms(latencies.max()));
  rows.push_back(std::move(row));
}

std::vector<Cells> latency_table(const BenchFigures& figures) {
  std::vector<Cells> rows = {{"latency in ms", "operations"}};
  for (const Quantile& each : kQuantiles) rows.front().emplace_back(each.name);
  rows.front().emplace_back("max");
  add_latencies(rows, "get", figures.gets);
  add_latencies(rows, "put", figures.puts);
  const bool has_both = rows.size() == 3;
  if (has_both) add_latencies(rows, "all", all_latencies(figures));
  return rows;
}

std::vector<Cells> table_over_time(const BenchFigures& figures) {
  std::vector<Cells> rows = {{"from second", "operations/s", "p50", "p99", "max", "errors"}};
  Duration begin;
  for (const BenchInterval& each : figures.timeline.intervals(figures.elapsed, kLinesMax)) {
    const Histogram& latencies = each.latencies;
    rows.push_back({fmt::format("{:.1f}", static_cast<double>(begin.ns) / 1e9),
                    fmt::format("{:.0f}", each.operations_per_second()),
                    in_ms(latencies.quantile(0.5)), in_ms(latencies.quantile(0.99)),
                    in_ms(latencies.max()), std::to_string(each.errors)});
    begin = begin + each.length;
  }
  return rows;
}

Json latency_json(const Histogram& latencies) {
  Json json;
  json["operations"] = latencies.total();
  if (latencies.total() == 0) return json;
  for (const Quantile& each : kQuantiles) {
    json[std::string(each.field) + "_us"] =
        static_cast<double>(latencies.quantile(each.fraction)) / 1e3;
  }
  json["max_us"] = static_cast<double>(latencies.max()) / 1e3;
  return json;
}

Json json_over_time(const BenchFigures& figures) {
  Json list = Json::array();
  Duration begin;
  for (const BenchInterval& each :
       figures.timeline.intervals(figures.elapsed, BenchTimeline::kIntervalsMax)) {
    Json json;
    json["from_second"] = static_cast<double>(begin.ns) / 1e9;
    json["operations_per_second"] = each.operations_per_second();
    json["errors"] = each.errors;
    json.update(latency_json(each.latencies));
    list.push_back(std::move(json));
    begin = begin + each.length;
  }
  return list;
}

}  // namespace

std::string describe(const BenchRun& run) {
  const BenchOptions& options = run.options;
  const std::string mix =
      run.workload == "mix" ? fmt::format(" with {} % gets", run.reads_percent) : "";
  const std::string rate =
      options.rate ? fmt::format(", {} operations/s due", *options.rate) : std::string();
  return fmt::format("{}{}: {}, values of {}, {} in flight, {}{}", run.workload, mix,
                     counted(options.keys, "key"), counted(options.value_size, "byte"),
                     options.in_flight, counted(options.connections, "connection"), rate);
}

std::string bench_text(const BenchRun& run, OutputFormat format) {
  const BenchFigures& figures = run.figures;
  std::string text = fmt::format(
      "{}\n{} in {:.3f} s: {:.0f} operations/s, {}\n", describe(run),
      counted(figures.operations(), "operation"), static_cast<double>(figures.elapsed.ns) / 1e9,
      figures.operations_per_second(), counted(figures.error_count(), "error"));
  if (figures.not_begun > 0) {
    text += fmt::format("{} due, but not begun: {} were in flight, or rkv itself was too slow\n",
                        counted(figures.not_begun, "more operation"), run.options.in_flight);
  }
  if (figures.operations() == 0) return text;
  return text + "\n" + render_table(latency_table(figures), format) + "\n" +
         render_table(table_over_time(figures), format);
}

std::string bench_json(const BenchRun& run) {
  const BenchOptions& options = run.options;
  const BenchFigures& figures = run.figures;
  Json json;
  json["workload"] = run.workload;
  json["reads_percent"] = run.reads_percent;
  json["value_size"] = options.value_size;
  json["keys"] = options.keys;
  json["in_flight"] = options.in_flight;
  json["connections"] = options.connections;
  json["rate"] = options.rate ? Json(*options.rate) : Json();
  add_bytes(json, "key_prefix", run.key_prefix);
  json["seconds"] = static_cast<double>(figures.elapsed.ns) / 1e9;
  json["operations_per_second"] = figures.operations_per_second();
  json.update(latency_json(all_latencies(figures)));
  json["not_begun"] = figures.not_begun;
  json["errors"] = figures.error_count();
  json["errors_by_kind"] = Json::object();
  for (const auto& [code, kind] : figures.errors) {
    json["errors_by_kind"][std::string(to_string(code))] = kind.count;
  }
  json["get"] = latency_json(figures.gets);
  json["put"] = latency_json(figures.puts);
  json["over_time"] = json_over_time(figures);
  json["keys_left"] = run.keys_left;
  return to_text(json);
}

}  // namespace rkv::cli
