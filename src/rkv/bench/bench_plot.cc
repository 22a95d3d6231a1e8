#include "rkv/bench/bench_plot.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "base/counted.h"

namespace rkv::cli {
namespace {

// Everything in the units of the image.
constexpr double kWidth = 900;
constexpr double kHeight = 560;
constexpr double kLeft = 80;
constexpr double kRight = 880;
constexpr double kHeadBaseline = 24;
constexpr double kPanelHeight = 200;
constexpr double kThroughputTop = 70;
constexpr double kLatencyTop = 310;
constexpr double kCharacter = 7;  // the width of one in a legend, about

// Colours that are told apart with any kind of colour vision.
constexpr std::string_view kBlue = "#0072b2";
constexpr std::string_view kOrange = "#e69f00";
constexpr std::string_view kRed = "#d55e00";

using Intervals = std::vector<BenchInterval>;

// From values to places in the image.
struct Scale {
  double first = 0;  // the value at `from`
  double last = 1;
  double from = 0;
  double to = 1;
  bool is_logarithmic = false;

  double operator()(double value) const {
    const double part = is_logarithmic ? std::log(value / first) / std::log(last / first)
                                       : (value - first) / (last - first);
    return from + std::clamp(part, 0.0, 1.0) * (to - from);
  }
};

// A round distance between marks, so that there are about five up to `max`.
double step_for(double max) {
  const double power = std::pow(10, std::floor(std::log10(max / 5)));
  for (const double factor : {1.0, 2.0, 5.0}) {
    if (max / (factor * power) <= 6) return factor * power;
  }
  return 10 * power;
}

std::string text_at(double x, double y, std::string_view anchor, std::string_view text,
                    std::string_view colour = "#333") {
  return fmt::format("<text x=\"{:.1f}\" y=\"{:.1f}\" text-anchor=\"{}\" fill=\"{}\">{}</text>\n",
                     x, y, anchor, colour, text);
}

std::string grid_line(double x1, double y1, double x2, double y2) {
  return fmt::format(
      "<line x1=\"{:.1f}\" y1=\"{:.1f}\" x2=\"{:.1f}\" y2=\"{:.1f}\" stroke=\"#ddd\"/>\n", x1, y1,
      x2, y2);
}

std::string mark_on_y(const Scale& y, double value) {
  const double place = y(value);
  return grid_line(kLeft, place, kRight, place) +
         text_at(kLeft - 8, place + 4, "end", fmt::format("{:g}", value));
}

std::string marks_on_x(const Scale& x, double top) {
  std::string svg;
  const double step = step_for(x.last);
  for (int i = 0; i * step <= x.last; ++i) {
    const double place = x(i * step);
    svg += grid_line(place, top, place, top + kPanelHeight) +
           text_at(place, top + kPanelHeight + 16, "middle", fmt::format("{:g}", i * step));
  }
  return svg;
}

// A line with a step for each interval; where there is no value, it has a gap.
std::string draw_steps(const Intervals& intervals, const Scale& x, const Scale& y,
                       std::string_view colour,
                       const std::function<std::optional<double>(const BenchInterval&)>& value_of) {
  std::string path;
  bool is_drawn = false;
  double begin_s = 0;
  for (const BenchInterval& interval : intervals) {
    const double end_s = begin_s + static_cast<double>(interval.length.ns) / 1e9;
    const std::optional<double> value = value_of(interval);
    if (value) {
      path += fmt::format("{}{:.1f} {:.1f}H{:.1f}", is_drawn ? "L" : "M", x(begin_s), y(*value),
                          x(end_s));
    }
    is_drawn = value.has_value();
    begin_s = end_s;
  }
  return fmt::format("<path d=\"{}\" fill=\"none\" stroke=\"{}\" stroke-width=\"2\"/>\n", path,
                     colour);
}

// Names of lines, in their colours, above the right end of a panel.
struct Legend {
  std::string_view name;
  std::string_view colour;
};
std::string draw_legend(double top, const std::vector<Legend>& legends) {
  std::string svg;
  double right = kRight;
  for (auto each = legends.rbegin(); each != legends.rend(); ++each) {
    svg += text_at(right, top - 8, "end", each->name, each->colour);
    right -= kCharacter * static_cast<double>(each->name.size() + 2);
  }
  return svg;
}

std::string throughput_panel(const Intervals& intervals, const Scale& x) {
  double max = 1;
  for (const BenchInterval& each : intervals) max = std::max(max, each.operations_per_second());
  const double step = step_for(max);
  const Scale y{0, std::ceil(max / step) * step, kThroughputTop + kPanelHeight, kThroughputTop};
  std::string svg = text_at(kLeft, kThroughputTop - 8, "start", "operations per second");
  for (int i = 0; i * step <= y.last; ++i) svg += mark_on_y(y, i * step);
  svg += marks_on_x(x, kThroughputTop);
  double begin_s = 0;
  for (const BenchInterval& each : intervals) {
    const double end_s = begin_s + static_cast<double>(each.length.ns) / 1e9;
    if (each.errors > 0) {
      svg += fmt::format(
          "<rect x=\"{:.1f}\" y=\"{}\" width=\"{:.1f}\" height=\"{}\" fill=\"{}\" "
          "fill-opacity=\"0.3\"><title>{}</title></rect>\n",
          x(begin_s), kThroughputTop, x(end_s) - x(begin_s), kPanelHeight, kRed,
          counted(each.errors, "error"));
    }
    begin_s = end_s;
  }
  return svg +
         draw_steps(intervals, x, y, kBlue,
                    [](const BenchInterval& each) { return each.operations_per_second(); }) +
         draw_legend(kThroughputTop, {{"successful", kBlue}, {"with errors", kRed}});
}

std::optional<double> quantile_ms(const BenchInterval& interval, double fraction) {
  if (interval.latencies.total() == 0) return std::nullopt;
  return static_cast<double>(interval.latencies.quantile(fraction)) / 1e6;
}

std::optional<double> max_ms(const BenchInterval& interval) {
  if (interval.latencies.total() == 0) return std::nullopt;
  return static_cast<double>(interval.latencies.max()) / 1e6;
}

std::string latency_panel(const Intervals& intervals, const Scale& x) {
  double least = 1;
  double most = 1;
  for (const BenchInterval& each : intervals) {
    least = std::min(least, quantile_ms(each, 0.5).value_or(least));
    most = std::max(most, max_ms(each).value_or(most));
  }
  const int first = static_cast<int>(std::floor(std::log10(std::max(least, 1e-3))));
  const int last = std::max(static_cast<int>(std::ceil(std::log10(most))), first + 1);
  const Scale y{std::pow(10, first), std::pow(10, last), kLatencyTop + kPanelHeight, kLatencyTop,
                true};
  std::string svg = text_at(kLeft, kLatencyTop - 8, "start", "latency in ms");
  for (int power = first; power <= last; ++power) svg += mark_on_y(y, std::pow(10, power));
  return svg + marks_on_x(x, kLatencyTop) + draw_steps(intervals, x, y, kRed, max_ms) +
         draw_steps(intervals, x, y, kOrange,
                    [](const BenchInterval& each) { return quantile_ms(each, 0.99); }) +
         draw_steps(intervals, x, y, kBlue,
                    [](const BenchInterval& each) { return quantile_ms(each, 0.5); }) +
         draw_legend(kLatencyTop, {{"p50", kBlue}, {"p99", kOrange}, {"max", kRed}});
}

}  // namespace

std::string bench_plot(const BenchRun& run) {
  const Duration elapsed = std::max(run.figures.elapsed, milliseconds(1));
  const Intervals intervals = run.figures.timeline.intervals(elapsed, BenchTimeline::kIntervalsMax);
  const Scale x{0, static_cast<double>(elapsed.ns) / 1e9, kLeft, kRight};
  return fmt::format(
             "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {0} {1}\" width=\"{0}\" "
             "height=\"{1}\" font-family=\"sans-serif\" font-size=\"13\">\n"
             "<title>rkv bench {2}</title>\n"
             "<rect width=\"{0}\" height=\"{1}\" fill=\"white\"/>\n",
             kWidth, kHeight, describe(run)) +
         text_at(kLeft, kHeadBaseline, "start", "rkv bench " + describe(run)) +
         throughput_panel(intervals, x) + latency_panel(intervals, x) +
         text_at((kLeft + kRight) / 2, kHeight - 12, "middle", "seconds") + "</svg>\n";
}

}  // namespace rkv::cli
