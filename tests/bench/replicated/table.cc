#include "table.h"

#include <fmt/core.h>

#include <array>
#include <map>
#include <memory>
#include <utility>

#include "closed_loop.h"
#include "restart.h"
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
    restart      from the start of a process that was killed to its first linearizable read, while
                 the two others run; of Redis the primary. Many writes came before
    / 30         the part of the rate on 30 connections that is left on 1,000, with 1,000 operations
                 in flight on both

)";

constexpr std::size_t kReplicas = 3;
constexpr std::size_t kConnections = 30;
constexpr std::size_t kManyConnections = 1000;
constexpr Workload kWrites = {"write", 0, false};
constexpr Workload kReads = {"read", 100, false};
constexpr Workload kMix = {"mixed", 50, false};
// So many times as long as a run. A server in Java compiles its code while it works.
constexpr double kWarmUp = 4;
constexpr double kOverwrite = 10;

enum class Figure {
  kRate,   // operations per second
  kP99,    // in ms
  kShare,  // the part of the rate that is left when the operations use many connections
};

struct Row {
  const char* name;
  Figure figure;
  Workload workload;
  std::size_t in_flight;
  std::size_t value_size = kValueSize;
};

// Reads come before the long values.
constexpr std::array kRows = {
    Row{"linearizable reads, 256 in flight", Figure::kRate, kReads, 256},
    Row{"reads: 1000 connections / 30", Figure::kShare, kReads, kManyConnections},
    Row{"writes of 128 bytes, 256 in flight", Figure::kRate, kWrites, 256},
    Row{"writes: 1000 connections / 30", Figure::kShare, kWrites, kManyConnections},
    Row{"p99 of writes, 16 in flight, ms", Figure::kP99, kWrites, 16},
    Row{"writes of 1 KiB, 64 in flight", Figure::kRate, kWrites, 64, 1024},
    Row{"writes of 16 KiB, 64 in flight", Figure::kRate, kWrites, 64, 16 * 1024},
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
    LoadPlan plan{row.workload, row.in_flight, kConnections, options_.seconds, row.value_size};
    TableLine line{row.name, row.figure != Figure::kP99, medians(row.figure, plan)};
    if (row.figure != Figure::kShare) return line;
    plan.connections = kManyConnections;
    for (const auto& [system, rate] : medians(row.figure, plan)) {
      line.figures[system] = rate / line.figures[system];
    }
    // It needs a connection for each write in flight, so it had as many before.
    if (row.workload.read_percent == 0) line.figures.erase("redis");
    return line;
  }

 private:
  std::map<std::string, double> medians(Figure figure, const LoadPlan& plan) const {
    std::map<std::string, std::vector<double>> runs;
    for (std::size_t run = 0; run < options_.runs; ++run) {
      for (std::size_t i = 0; i < stores_.size(); ++i) {
        // What the others still do in the background must not count.
        for (const auto& store : stores_) store->wait_until_quiet();
        Store& store = *stores_[i];
        const LoadResult result = ClosedLoop(store, data_, store.leader(), plan).run();
        runs[options_.systems[i]].push_back(figure == Figure::kP99 ? result.p99_us / 1000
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
    few_.figures[system] = restart(*store);
    const auto before = static_cast<double>(store->memory(store->leader()));
    populate(*store, kFewKeys, options_.many_keys);
    const auto after = static_cast<double>(store->memory(store->leader()));
    many_.figures[system] = restart(*store);
    // A virtual machine of Java takes memory as it likes, not as its data needs it.
    if (system == "zookeeper") return;
    memory_.figures[system] =
        (after - before) / static_cast<double>(options_.many_keys - kFewKeys) -
        static_cast<double>(kKeySize + kValueSize);
  }

  std::vector<TableLine> lines() const { return {few_, many_, memory_}; }

 private:
  // Creates the keys from `first` up to `end`.
  static void populate(Store& store, std::size_t first, std::size_t end) {
    const DataSet data(end);
    ClosedLoop(store, data, store.leader(), {kWrites, 512, kConnections}).populate(first);
    store.wait_until_quiet();
  }

  // So often that logs have the length at which they stay.
  void overwrite(Store& store) const {
    const DataSet data(kFewKeys);
    const double seconds = kOverwrite * options_.seconds;
    ClosedLoop(store, data, store.leader(), {kWrites, 512, kConnections, seconds}).run();
    store.wait_until_quiet();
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
  for (const TableLine& line : growth.lines()) add(line);
  return lines;
}

}  // namespace rkv::bench
