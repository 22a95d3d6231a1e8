#include "table.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <map>
#include <memory>
#include <thread>
#include <utility>

#include "closed_loop.h"
#include "restart.h"
#include "rkv_store.h"
#include "systems.h"

namespace rkv::bench {
namespace {

constexpr const char* kPreface =
    R"(`make bench` writes this section. Each system has three replicas; they and the load share one
machine. The figures are operations per second, unless a line names another unit. The last columns
say how many times as good rkv is as each other system. There are 10,000 keys of 16 bytes, values of
128 bytes, and 30 connections, spread over all replicas, unless a line says otherwise.

    etcd         its defaults: synced before a write is acknowledged
    zookeeper    its defaults, synced too; a read is a sync and a get
    redis        appendfsync always; each write waits for one replica (WAIT), on a connection of its
                 own; reads ask the primary. Nothing elects a new primary
    leader       all connections go to the leader, as those of librkv do
    p99          at 1,000 writes a second, which leaves the cores more than half idle. A full
                 machine stalls by itself
    at rest      the leader's resident memory, 30 s after 450,000 writes to these keys. Of rkv's, 64
                 MiB are the history for watches; the next line has --history-mb 0
    restart      from the start of a process that was killed to its first linearizable read, while
                 the two others run; of Redis the primary. Those writes came before

)";

constexpr std::size_t kReplicas = 3;
constexpr std::size_t kConnections = 30;
constexpr std::size_t kManyConnections = 1000;
constexpr Workload kWrites = {"write", 0, false};
constexpr Workload kReads = {"read", 100, false};
constexpr Workload kMix = {"mixed", 50, false};
constexpr Workload kWritesAtLeader = {"write-leader", 0, true};
constexpr Workload kReadsAtLeader = {"read-leader", 100, true};
constexpr double kHalfIdleRate = 1000;  // writes a second
// So many times as long as a run. A server in Java compiles its code while it works.
constexpr double kWarmUp = 4;
constexpr double kRest = 15;
constexpr double kOverwrites = 225'000;  // for each second of a run
constexpr double kMebibyte = 1 << 20;

struct Row {
  const char* name;
  Workload workload;
  std::size_t in_flight;
  std::size_t value_size = kValueSize;
  std::size_t connections = kConnections;
  double rate = 0;  // not 0: the figure is the p99 in ms
};

// Reads come before the long values.
constexpr std::array kRows = {
    Row{"linearizable reads, 256 in flight", kReads, 256},
    Row{"the same at the leader", kReadsAtLeader, 256},
    Row{"reads on 1,000 connections", kReads, kManyConnections, kValueSize, kManyConnections},
    Row{"writes at the leader, 1 in flight", kWritesAtLeader, 1},
    Row{"the same, 16 in flight", kWritesAtLeader, 16},
    Row{"the same, 256 in flight", kWritesAtLeader, 256},
    Row{"writes of 128 bytes, 256 in flight", kWrites, 256},
    Row{"writes on 1,000 connections", kWrites, kManyConnections, kValueSize, kManyConnections},
    Row{"p99 of writes at the leader, ms", kWritesAtLeader, 16, kValueSize, 16, kHalfIdleRate},
    Row{"1 KiB at the leader, 64 in flight", kWritesAtLeader, 64, 1024},
    Row{"16 KiB at the leader, 64 in flight", kWritesAtLeader, 64, 16 * 1024},
};

// The clusters of all systems. They run at the same time and take turns, run by run.
class Clusters {
 public:
  Clusters(const Options& options, const std::string& folder) : options_(options) {
    for (const std::string& system : options.systems) {
      stores_.push_back(start_store(system, options, folder, kReplicas));
    }
    for (const auto& store : stores_) {
      const std::size_t leader = store->leader();
      ClosedLoop(*store, data_, leader, {kWrites, 64, kConnections}).populate();
      ClosedLoop(*store, data_, leader, {kMix, 256, kConnections, kWarmUp * options.seconds}).run();
    }
  }

  TableLine measure(const Row& row) const {
    const LoadPlan plan{row.workload,     row.in_flight,  row.connections,
                        options_.seconds, row.value_size, row.rate};
    return {row.name, row.rate == 0, medians(plan)};
  }

 private:
  std::map<std::string, double> medians(const LoadPlan& plan) const {
    std::map<std::string, std::vector<double>> runs;
    for (std::size_t run = 0; run < options_.runs; ++run) {
      for (std::size_t i = 0; i < stores_.size(); ++i) {
        // What the others still do in the background must not count.
        for (const auto& store : stores_) store->wait_until_quiet();
        Store& store = *stores_[i];
        const LoadResult result = ClosedLoop(store, data_, store.leader(), plan).run();
        runs[options_.systems[i]].push_back(plan.rate > 0 ? result.p99_us / 1000
                                                          : result.operations_per_second);
      }
    }
    std::map<std::string, double> medians;
    for (auto& [system, values] : runs) medians[system] = median(std::move(values));
    return medians;
  }

  const Options& options_;
  const DataSet data_{kFewKeys};
  std::vector<std::unique_ptr<Store>> stores_;
};

// What depends on the number of keys, each system by itself.
class Growth {
 public:
  explicit Growth(const Options& options)
      : options_(options),
        few_{fmt::format("restart with {} keys, s", grouped(kFewKeys)), false, {}},
        many_{fmt::format("restart with {} keys, s", grouped(options.many_keys)), false, {}},
        memory_{fmt::format("bytes of a key beside its {}", kKeySize + kValueSize), false, {}} {}

  void measure(const std::string& system, const std::string& folder) {
    const std::unique_ptr<Store> store = start_store(system, options_, folder, kReplicas);
    populate(*store, 0, kFewKeys);
    overwrite(*store);
    const double before = memory_at_rest(*store);
    at_rest_.figures[system] = before / kMebibyte;
    few_.figures[system] = restart(*store);
    populate(*store, kFewKeys, options_.many_keys);
    const double after = memory_at_rest(*store);
    many_.figures[system] = restart(*store);
    if (system == "zookeeper") {
      // A virtual machine of Java takes memory as it likes, not as its data needs it.
      at_rest_.figures.erase(system);
      return;
    }
    memory_.figures[system] =
        (after - before) / static_cast<double>(options_.many_keys - kFewKeys) -
        static_cast<double>(kKeySize + kValueSize);
  }

  void measure_without_history(const std::string& folder) {
    const std::string own = folder + "/without-history";
    std::filesystem::create_directory(own);
    RkvStore store(options_.rkvd, options_.replications.front(), own, kReplicas,
                   {{"--history-mb", "0"}, nullptr});
    populate(store, 0, kFewKeys);
    overwrite(store);
    without_history_.figures["rkv"] = memory_at_rest(store) / kMebibyte;
  }

  std::vector<TableLine> lines() const {
    return {at_rest_, without_history_, few_, many_, memory_};
  }

 private:
  // Creates the keys from `first` up to `end`.
  static void populate(Store& store, std::size_t first, std::size_t end) {
    const DataSet data(end);
    ClosedLoop(store, data, store.leader(), {kWrites, 512, kConnections}).populate(first);
    store.wait_until_quiet();
  }

  // Overwrites the keys until the logs have reached their steady length.
  void overwrite(Store& store) const {
    const DataSet data(kFewKeys);
    ClosedLoop(store, data, store.leader(), {kWrites, 512, kConnections})
        .repeat(static_cast<std::size_t>(kOverwrites * options_.seconds));
  }

  double memory_at_rest(Store& store) const {
    std::this_thread::sleep_for(std::chrono::duration<double>(kRest * options_.seconds));
    return static_cast<double>(store.memory(store.leader()));
  }

  double restart(Store& store) const {
    std::vector<double> runs;
    for (std::size_t run = 0; run < options_.runs; ++run) {
      runs.push_back(seconds_to_restart(store, key_of(0)));
      store.wait_until_quiet();
    }
    return median(std::move(runs));
  }

  const Options& options_;
  TableLine at_rest_{"memory at rest, MiB", false, {}};
  TableLine without_history_{"the same without a history", false, {}};
  TableLine few_;
  TableLine many_;
  TableLine memory_;
};

}  // namespace

const Section kRatesSection = {"Beside etcd, ZooKeeper and Redis", kPreface};

std::vector<TableLine> measure_table(const Options& options, const std::string& folder) {
  std::vector<TableLine> lines;
  const auto add = [&](const TableLine& line) {
    if (lines.empty()) fmt::print("{}", table_head(options.systems));
    fmt::print("{}", table_row(line, options.systems));
    lines.push_back(line);
  };
  {
    const Clusters clusters(options, folder);
    for (const Row& row : kRows) add(clusters.measure(row));
  }
  Growth growth(options);
  for (const std::string& system : options.systems) growth.measure(system, folder);
  if (std::ranges::count(options.systems, "rkv") > 0) growth.measure_without_history(folder);
  for (const TableLine& line : growth.lines()) add(line);
  return lines;
}

}  // namespace rkv::bench
