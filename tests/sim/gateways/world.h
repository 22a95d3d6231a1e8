#pragma once

#include <etcd.pb.h>
#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "etcd/proto/api_options.h"
#include "etcd/proto/errors.h"
#include "sim/draw.h"
#include "sim/scheduler.h"
#include "sim/seed_runs.h"
#include "sim/tasks.h"

namespace rkv::sim::gateways {

namespace pb = etcd::pb;
using etcd::Error;

// The time, the chance and the findings of one run. All other parts refer to it.
class World {
 public:
  static constexpr Duration kDelayMax = seconds(3);  // of a message

  explicit World(std::uint64_t seed) : random_(seed) {}

  TimePoint now() const { return scheduler.now(); }
  void after(Duration delay, std::function<void()> task) { tasks_.after(delay, std::move(task)); }
  void run_for(Duration duration) {
    bool is_over = false;
    after(duration, [&is_over] { is_over = true; });
    while (!is_over) scheduler.run_next();
  }

  bool chance(double probability) { return draw_chance(random_, probability); }
  int between(int low, int high) { return low + static_cast<int>(random_.below(high - low + 1)); }
  Duration up_to(Duration max) { return draw_between(random_, Duration(), max); }
  template <typename T>
  T one_of(std::initializer_list<T> choices) {
    return choices.begin()[random_.below(choices.size())];
  }

  // Whether a fault happens that has this probability.
  bool fault(double probability) { return !is_calm && chance(probability); }
  Duration delay() { return up_to(fault(late_share) ? kDelayMax : latency); }

  void count(const char* name) { ++findings.counts[name]; }
  // Reports a violation of the rule, unless it `holds`. Returns `holds`.
  template <typename... Args>
  bool expect(bool holds, const char* rule, fmt::format_string<Args...> what, Args&&... args) {
    if (holds) return true;
    const std::string text = fmt::format(what, std::forward<Args>(args)...);
    scheduler.trace("VIOLATION {}: {}", rule, text);
    findings.violations.emplace(rule, text);
    return false;
  }

 private:
  Random random_;

 public:
  Scheduler scheduler;
  Findings findings;
  bool is_calm = false;  // no further fault happens, and clients begin nothing new

  // Each seed has its own mix of sizes and faults.
  const Duration latency = milliseconds(one_of({1, 5, 20}));
  const double late_share = one_of({0.0, 0.01, 0.05});
  const double loss_share = one_of({0.0, 0.01, 0.05, 0.2});
  const std::size_t memory_bytes = one_of({3000, 20'000, 20'000, 1'000'000});
  const std::size_t page_entries = one_of({1, 3, 100});
  const std::size_t page_event_bytes = one_of({1, 500, 100'000});
  const bool has_users = chance(0.5);
  const bool may_list_leases = chance(0.5);  // the gateways are admins at rkv
  const etcd::ApiOptions api = {
      .progress_interval = milliseconds(one_of({700, 5000, 5000, 12'000})),
      .fragment_bytes_max = one_of<std::size_t>({1, 1000, 1'000'000})};

 private:
  Tasks tasks_{scheduler, nullptr};
};

}  // namespace rkv::sim::gateways
