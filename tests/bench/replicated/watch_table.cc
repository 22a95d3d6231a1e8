#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "bench/fail.h"
#include "mass_expiry.h"
#include "systems.h"
#include "table.h"

namespace rkv::bench {
namespace {

constexpr std::size_t kWatchers = 10'000;
// So many times as long as a run. With the default of 2 s, each watcher of rkv polls once in it.
constexpr double kRateRun = 2.5;
constexpr Duration kWatchPatience = seconds(30);
constexpr Duration kPauseBetweenPuts = milliseconds(1);

void wait_for(net::EventLoop& loop, const std::function<bool()>& done, const char* otherwise) {
  if (!loop.run_until(done, net::EventLoop::read_clock() + kWatchPatience)) fail(otherwise);
}

// The times from puts to their events.
class EventTimes final : private OperationSink, private EventSink {
 public:
  // `behind_leader`: 0 for a watcher at the leader, 1 for one at a follower.
  Histogram measure(Store& store, std::size_t behind_leader, double run_seconds) {
    const std::size_t leader = store.leader();
    const std::string key = key_of(0);
    const std::string bytes = value();
    const auto writer = store.connect(flusher_, leader, *this);
    const auto watcher = store.watch(flusher_, (leader + behind_leader) % kReplicas, {key}, *this);
    wait_for(
        loop_, [&] { return writer->connected() && watcher->is_watching(); }, "no watch begins");
    Histogram times_ns;
    const TimePoint end = loop_.now() + Duration{static_cast<std::int64_t>(run_seconds * 1e9)};
    do {
      is_put_ = false;
      event_at_ = kNever;
      const TimePoint sent_at = net::EventLoop::read_clock();
      writer->put(0, key, bytes);
      wait_for(loop_, [this] { return is_put_ && event_at_ != kNever; }, "a put has no event");
      times_ns.add(static_cast<std::uint64_t>((event_at_ - sent_at).ns));
      loop_.run_until([] { return false; }, loop_.now() + kPauseBetweenPuts);
    } while (loop_.now() < end);
    return times_ns;
  }

 private:
  void operation_ended(std::size_t, bool is_done) override {
    if (!is_done) fail("a put of a watched key fails");
    is_put_ = true;
  }
  void events_came() override { event_at_ = net::EventLoop::read_clock(); }

  net::EventLoop loop_;
  Flusher flusher_{loop_};
  bool is_put_ = false;
  TimePoint event_at_ = kNever;
};

// kWatchers watchers of keys that nobody writes. They are in place when the constructor returns.
class IdleWatchers final : private EventSink {
 public:
  IdleWatchers(Store& store, Flusher& flusher) {
    for (std::size_t i = 0; i < kConnections; ++i) {
      std::vector<std::string> keys;
      for (std::size_t key = i; key < kWatchers; key += kConnections) {
        keys.push_back(key_of(kFewKeys + key));
      }
      connections_.push_back(store.watch(flusher, i % kReplicas, keys, *this));
    }
    const auto are_watching = [this] {
      return std::ranges::all_of(connections_, [](const auto& one) { return one->is_watching(); });
    };
    wait_for(flusher.loop(), are_watching, "a cluster does not take its watchers");
  }

 private:
  void events_came() override { fail("a key that nobody writes has an event"); }

  std::vector<std::unique_ptr<WatchConnection>> connections_;
};

void add_event_times(Table& table, const char* where, std::size_t behind_leader) {
  Runs p50;
  Runs p99;
  table.take_turns([&](const std::string& system, Store& store) {
    const Histogram times_ns = EventTimes().measure(store, behind_leader, table.options().seconds);
    p50[system].push_back(static_cast<double>(times_ns.quantile(0.50)) / 1e6);
    p99[system].push_back(static_cast<double>(times_ns.quantile(0.99)) / 1e6);
  });
  table.add_row(fmt::format("event at {}, median, ms", where), Better::kLess, p50);
  table.add_row(fmt::format("event at {}, p99, ms", where), Better::kLess, p99);
}

double write_rate(const Table& table, Store& store, bool has_watchers) {
  ClosedLoop load(store, table.data(), store.leader(),
                  {kWrites, kInFlight, kConnections, kRateRun * table.options().seconds});
  const auto watchers =
      has_watchers ? std::make_unique<IdleWatchers>(store, load.flusher()) : nullptr;
  return load.run().operations_per_second;
}

void add_rates(Table& table) {
  Runs without;
  Runs with;
  Runs share;
  table.take_turns([&](const std::string& system, Store& store) {
    without[system].push_back(write_rate(table, store, false));
    store.wait_until_quiet();
    with[system].push_back(write_rate(table, store, true));
    share[system].push_back(with[system].back() / without[system].back());
  });
  table.add_row("writes a second, no watchers", Better::kMore, without);
  table.add_row("writes a second, with watchers", Better::kMore, with);
  table.add_row("the part that is left with them", Better::kMore, share);
}

void add_expiry(Table& table) {
  std::vector<double> times_ms;
  double longest_put_ms = 0;
  double elections = 0;
  table.take_turns([&](const std::string& system, Store& store) {
    if (system != "rkv") return;
    const ExpiryResult result = measure_mass_expiry(store);
    times_ms.push_back(static_cast<double>(result.until_gone.ns) / 1e6);
    longest_put_ms = std::max(longest_put_ms, static_cast<double>(result.longest_put.ns) / 1e6);
    elections += static_cast<double>(result.elections);
  });
  table.add_row("expiry: until all are gone, ms", Better::kLess, {{"rkv", times_ms}});
  table.add_row("expiry: the longest put, ms", Better::kLess, {{"rkv", {longest_put_ms}}});
  table.add_row("expiry: elections", Better::kLess, {{"rkv", {elections}}});
}

}  // namespace

void measure_watches(Table& table, const std::string& folder) {
  for (const std::string& system : table.columns()) {
    table.add_cluster(system, start_store(system, table.options(), folder, kReplicas));
  }
  add_event_times(table, "the leader", 0);
  add_event_times(table, "a follower", 1);
  add_rates(table);
  add_expiry(table);
}

}  // namespace rkv::bench
