#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace rkv {

// A number that a server reports about itself.
struct Metric {
  enum class Kind {
    kCounter,  // counts since the start, and only grows
    kGauge,    // is a present value
  };
  // Which answers of STATUS have it. An answer over UDP has little room.
  enum class Shown { kAlways, kOverTcp };

  std::string name;  // programs rely on it
  Kind kind = Kind::kCounter;
  std::string help;  // one line
  std::function<std::uint64_t()> read;
  Shown shown = Shown::kAlways;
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
  // `line` returns a problem, or what the part does about one; empty: there is none.
  void add_problem(std::function<std::string()> line, Metric::Shown shown = Metric::Shown::kAlways);

  // In the order in which they were added.
  const std::vector<Metric>& all() const { return metrics_; }
  // The lines that are not empty now, with "; " between them. kAlways: only those for UDP.
  std::string problems(Metric::Shown shown = Metric::Shown::kOverTcp) const;

 private:
  struct Problem {
    std::function<std::string()> line;
    Metric::Shown shown;
  };

  void add(Metric metric);

  std::vector<Metric> metrics_;
  std::vector<Problem> problems_;
};

}  // namespace rkv
