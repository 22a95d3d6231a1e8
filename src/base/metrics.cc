#include "base/metrics.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rkv {

void Metrics::add_counter(std::string name, std::string help, Read read, Metric::Shown shown) {
  add({std::move(name), Metric::Kind::kCounter, std::move(help), std::move(read), shown});
}

void Metrics::add_gauge(std::string name, std::string help, Read read, Metric::Shown shown) {
  add({std::move(name), Metric::Kind::kGauge, std::move(help), std::move(read), shown});
}

void Metrics::add(Metric metric) {
  const auto is_same = [&metric](const Metric& other) { return other.name == metric.name; };
  RKV_CHECK(std::ranges::none_of(metrics_, is_same), "a metric has one owner");
  metrics_.push_back(std::move(metric));
}

void Metrics::add_problem(std::function<std::string()> line, Metric::Shown shown) {
  problems_.push_back({std::move(line), shown});
}

std::string Metrics::problems(Metric::Shown shown) const {
  std::string text;
  for (const Problem& problem : problems_) {
    if (shown == Metric::Shown::kAlways && problem.shown != shown) continue;
    const std::string line = problem.line();
    if (!line.empty()) text += (text.empty() ? "" : "; ") + line;
  }
  return text;
}

}  // namespace rkv
