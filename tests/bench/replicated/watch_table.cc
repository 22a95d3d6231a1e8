#include "watch_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "../fail.h"
#include "closed_loop.h"
#include "mass_expiry.h"
#include "systems.h"

namespace rkv::bench {
namespace {

constexpr const char* kPreface =
    R"(`make bench` writes this section. This command writes it alone, in about two minutes:

    make bench BENCH_OPTIONS='--sections watches'

Each system has three replicas, and keys and values are as above. The last column says how many
times as good rkv is. Both systems get the same kind of client: one thread that writes their wire
formats itself.

    event        from sending a put to the leader until a watcher at the leader, or at a follower,
                 has its event. There is one put at a time, and a pause of 1 ms after each
    watchers     10,000, each of one key that nobody writes, on 30 connections to all replicas. 256
                 writes are in flight. A watcher of rkv polls again every 5 s, so these runs are
                 2.5 times as long as the others
    expiry       10,000 leases with a key each are renewed together, and then no more. The time
                 counts from when they are due, a twelfth after their TTL. A client puts one key
                 after the other meanwhile. The longest put and the elections are of all runs

)";

constexpr std::size_t kReplicas = 3;
constexpr std::size_t kConnections = 30;
constexpr std::size_t kWatchers = 10'000;
constexpr Workload kWrites = {"write", 0, false};
// So many times as long as a run. With the default of 2 s, each watcher of rkv polls once in it.
constexpr double kRateRun = 2.5;
constexpr Duration kPatience = seconds(30);
constexpr Duration kPauseBetweenPuts = milliseconds(1);

void wait_for(net::EventLoop& loop, const std::function<bool()>& done, const char* otherwise) {
  if (!loop.run_until(done, net::EventLoop::read_clock() + kPatience)) fail(otherwise);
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
      wait_for(
          loop_, [this] { return is_put_ && event_at_ != kNever; }, "a put has no event");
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

// The clusters run at the same time and take turns, run by run.
class WatchTable {
 public:
  WatchTable(const Options& options, const std::string& folder) : options_(options) {
    for (const std::string& system : options.systems) {
      Store& store = *(stores_[system] = start_store(system, options, folder, kReplicas));
      ClosedLoop(store, data_, store.leader(), {kWrites, 64, kConnections}).populate();
    }
    fmt::print("{}", table_head(options.systems));
  }

  void add_event_times(const char* where, std::size_t behind_leader) {
    Runs p50;
    Runs p99;
    take_turns([&](const std::string& system, Store& store) {
      const Histogram times_ns = EventTimes().measure(store, behind_leader, options_.seconds);
      p50[system].push_back(static_cast<double>(times_ns.quantile(0.50)) / 1e6);
      p99[system].push_back(static_cast<double>(times_ns.quantile(0.99)) / 1e6);
    });
    add(fmt::format("event at {}, median, ms", where), false, p50);
    add(fmt::format("event at {}, p99, ms", where), false, p99);
  }

  void add_rates() {
    Runs without;
    Runs with;
    Runs share;
    take_turns([&](const std::string& system, Store& store) {
      without[system].push_back(write_rate(store, false));
      store.wait_until_quiet();
      with[system].push_back(write_rate(store, true));
      share[system].push_back(with[system].back() / without[system].back());
    });
    add("writes a second, no watchers", true, without);
    add("writes a second, with watchers", true, with);
    add("the part that is left with them", true, share);
  }

  void add_expiry() {
    std::vector<double> times_ms;
    double longest_put_ms = 0;
    double elections = 0;
    for (std::size_t run = 0; run < options_.runs; ++run) {
      wait_until_quiet();
      const ExpiryResult result = measure_mass_expiry(*stores_.at("rkv"));
      times_ms.push_back(static_cast<double>(result.until_gone.ns) / 1e6);
      longest_put_ms = std::max(longest_put_ms, static_cast<double>(result.longest_put.ns) / 1e6);
      elections += static_cast<double>(result.elections);
    }
    add("expiry: until all are gone, ms", false, {{"rkv", times_ms}});
    add("expiry: the longest put, ms", false, {{"rkv", {longest_put_ms}}});
    add("expiry: elections", false, {{"rkv", {elections}}});
  }

  const std::vector<TableLine>& lines() const { return lines_; }

 private:
  using Runs = std::map<std::string, std::vector<double>>;  // by system

  // What a cluster still does in the background must not count.
  void wait_until_quiet() const {
    for (const auto& [system, store] : stores_) store->wait_until_quiet();
  }

  void take_turns(const std::function<void(const std::string& system, Store& store)>& measure) {
    for (std::size_t run = 0; run < options_.runs; ++run) {
      for (const auto& [system, store] : stores_) {
        wait_until_quiet();
        measure(system, *store);
      }
    }
  }

  double write_rate(Store& store, bool has_watchers) const {
    ClosedLoop load(store, data_, store.leader(),
                    {kWrites, 256, kConnections, kRateRun * options_.seconds});
    const auto watchers =
        has_watchers ? std::make_unique<IdleWatchers>(store, load.flusher()) : nullptr;
    return load.run().operations_per_second;
  }

  void add(std::string name, bool is_more_better, const Runs& runs) {
    TableLine line{std::move(name), is_more_better, {}};
    for (const auto& [system, values] : runs) line.figures[system] = median(values);
    fmt::print("{}", table_row(line, options_.systems));
    lines_.push_back(std::move(line));
  }

  const Options& options_;
  const DataSet data_{kFewKeys};
  std::map<std::string, std::unique_ptr<Store>> stores_;
  std::vector<TableLine> lines_;
};

}  // namespace

const Section kWatchesSection = {"Watches and leases", kPreface};

std::vector<TableLine> measure_watches(const Options& options, const std::string& folder) {
  WatchTable table(options, folder);
  table.add_event_times("the leader", 0);
  table.add_event_times("a follower", 1);
  table.add_rates();
  table.add_expiry();
  return table.lines();
}

}  // namespace rkv::bench
