#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/latency_counts.h"

namespace rkv {

// A number that a server reports about itself.
struct Metric {
  enum class Kind {
    kCounter,  // counts since the start, and only grows
    kGauge,    // is a present value
    kHistogram,
  };
  // Which answers of STATUS have it. An answer over UDP has little room.
  enum class Shown { kAlways, kOverTcp, kNowhere };

  std::string name;  // programs rely on it
  Kind kind = Kind::kCounter;
  std::string help;  // one line
  std::function<std::uint64_t()> read;
  Shown shown = Shown::kAlways;
};

// Several numbers under one name, for /metrics only. No key and no client is a label, so the number
// of series is bounded.
struct MetricFamily {
  // Takes one series: the values of the labels, and its number.
  using Add =
      absl::FunctionRef<void(std::initializer_list<std::string_view> labels, double number)>;

  std::string name;  // as Prometheus gets it
  Metric::Kind kind = Metric::Kind::kGauge;
  std::string help;
  std::vector<std::string> labels = {};
  std::function<void(Add add)> read = {};  // unless it is a histogram
  std::function<LatencyCounts()> histogram = {};
};

// All that the parts of a server report: numbers, and lines about problems. Each part adds its own
// at the start. The registry must not be read after such a part is destroyed. For the loop's
// thread.
class Metrics {
 public:
  using Read = std::function<std::uint64_t()>;
  // The name must be a new one.
  void add_counter(std::string name, std::string help, Read read,
                   Metric::Shown shown = Metric::Shown::kAlways);
  void add_gauge(std::string name, std::string help, Read read,
                 Metric::Shown shown = Metric::Shown::kAlways);
  void add_family(MetricFamily family) { families_.push_back(std::move(family)); }
  void add_histogram(std::string name, std::string help, std::function<LatencyCounts()> read) {
    add_family(
        {std::move(name), Metric::Kind::kHistogram, std::move(help), {}, {}, std::move(read)});
  }
  // `line` returns a problem, or what the part does about one; empty: there is none.
  void add_problem(std::function<std::string()> line, Metric::Shown shown = Metric::Shown::kAlways);

  // In the order in which they were added.
  const std::vector<Metric>& all() const { return metrics_; }
  const std::vector<MetricFamily>& families() const { return families_; }
  // The lines that are not empty now, with "; " between them. kAlways: only those for UDP.
  std::string problems(Metric::Shown shown = Metric::Shown::kOverTcp) const;

 private:
  struct Problem {
    std::function<std::string()> line;
    Metric::Shown shown;
  };

  void add(Metric metric);

  std::vector<Metric> metrics_;
  std::vector<MetricFamily> families_;
  std::vector<Problem> problems_;
};

}  // namespace rkv
