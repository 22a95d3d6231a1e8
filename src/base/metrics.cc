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
  RKV_CHECK(std::none_of(metrics_.begin(), metrics_.end(), is_same), "a metric has one owner");
  metrics_.push_back(std::move(metric));
}

void Metrics::add_problem(std::function<std::string()> line) {
  problems_.push_back(std::move(line));
}

std::string Metrics::problems() const {
  std::string text;
  for (const std::function<std::string()>& problem : problems_) {
    const std::string line = problem();
    if (!line.empty()) text += (text.empty() ? "" : "; ") + line;
  }
  return text;
}

}  // namespace rkv
