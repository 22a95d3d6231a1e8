#include "rkv/trace/trace_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/plain_text.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

// Rounded to microseconds.
double in_trace_ms(Duration time) {
  const std::int64_t us = time.ns / 1000;
  return static_cast<double>(us) / 1000;
}

template <typename T>
Json unless_empty(const T& value) {
  return value == T() ? Json() : Json(value);
}

Json line_json(const OrderedStep& step) {
  const StepEnds ends = ends_of(step, step.replica);
  return {{"ms", in_trace_ms(step.time)},
          {"from", unless_empty(ends.from.value)},
          {"to", unless_empty(ends.to.value)},
          {"step", step.name},
          {"ballot", unless_empty(step.ballot)},
          {"slot", unless_empty(step.slot)},
          {"transaction", unless_empty(step.transaction)},
          {"text", step.text}};
}

std::string drawn_lines(const std::vector<OrderedStep>& lines) {
  std::vector<std::vector<std::string>> rows = {{"ms", "replicas", "step", "what"}};
  for (const OrderedStep& it : lines) {
    rows.push_back({time_of_line(it), ends_of(it, it.replica).to_string(), it.name, it.text});
  }
  return draw_table(rows);
}

std::string plain_lines(const std::vector<OrderedStep>& lines) {
  const std::size_t width =
      std::max(time_of_line(lines.front()).size(), time_of_line(lines.back()).size());
  std::string text = fmt::format("{:>{}}  replicas     step\n", "ms", width);
  for (const OrderedStep& it : lines) {
    text += fmt::format("{:>{}}  {}\n", time_of_line(it), width, step_line(it, it.replica));
  }
  return text;
}

// rpcgen names the function of a procedure after it, in lower case.
std::string served_by(std::string_view procedure) {
  return fmt::format("{0} of kv.x, which {1}_1_svc serves ({1}_2_svc in version 2)", procedure,
                     in_lower_case(procedure));
}

}  // namespace

std::vector<OrderedStep> lines_of(std::vector<OrderedStep> steps, Duration zero) {
  std::erase_if(steps, [](const OrderedStep& step) { return step.sent.has_value(); });
  for (OrderedStep& step : steps) step.time = step.time - zero;
  return steps;
}

std::string time_of_line(const TraceStep& step) {
  return fmt::format("{:.3f}", in_trace_ms(step.time));
}

std::vector<std::string> legend_of(const std::vector<TracedTry>& tries) {
  std::vector<std::string> legend;
  for (const TracedTry& it : tries) {
    if (!it.is_for_state()) continue;
    std::string line = fmt::format("from the client: {}", served_by(it.name()));
    if (!std::ranges::contains(legend, line)) legend.push_back(std::move(line));
  }
  if (legend.empty()) legend.push_back("from a client, for example: " + served_by("PUT"));
  legend.emplace_back("between replicas: each arrow is an rput (RPUT of kv.x), or its result");
  return legend;
}

std::vector<std::string> footer_of(const TraceReport& report) {
  std::vector<std::string> footer;
  if (!report.lines.empty()) footer = report.legend;
  for (const TracedReplica& it : report.replicas)
    footer.insert(footer.end(), it.notes.begin(), it.notes.end());
  footer.push_back(report.time.line);
  return footer;
}

std::string trace_text(const TraceReport& report, bool is_drawn) {
  std::string text;
  if (!report.lines.empty())
    text = is_drawn ? drawn_lines(report.lines) : plain_lines(report.lines);
  for (const std::string& line : footer_of(report)) text += line + "\n";
  return text;
}

Json trace_json(const TraceReport& report) {
  Json replicas = Json::array();
  for (const TracedReplica& it : report.replicas) {
    replicas.push_back({{"id", it.id.value},
                        {"traced", it.is_traced},
                        {"dropped", it.dropped},
                        {"notes", it.notes}});
  }
  Json shares = Json::array();
  for (const auto& [where, time] : report.time.shares)
    shares.push_back({{"ms", in_trace_ms(time)}, {"where", where}});
  Json json{{"replication", report.replication},
            {"replicas", std::move(replicas)},
            {"total_ms", in_trace_ms(report.time.total)},
            {"time", std::move(shares)},
            {"summary", report.time.line},
            {"result", nullptr}};
  Json& steps = json["steps"] = Json::array();
  for (const OrderedStep& step : report.lines) steps.push_back(line_json(step));
  return json;
}

}  // namespace rkv::cli
