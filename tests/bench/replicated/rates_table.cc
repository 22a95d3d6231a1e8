#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <memory>
#include <thread>

#include "restart.h"
#include "rkv_store.h"
#include "systems.h"
#include "table.h"

namespace rkv::bench {
namespace {

constexpr std::size_t kManyConnections = 1000;
constexpr Workload kMix = {"mixed", 50, false};
constexpr Workload kWritesAtLeader = {"write-leader", 0, true};
constexpr Workload kReadsAtLeader = {"read-leader", 100, true};
constexpr double kHalfIdleRate = 1000;  // writes a second
// So many times as long as a run. A server in Java compiles its code while it works.
constexpr double kRatesWarmUp = 4;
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

// What depends on the number of keys, each system by itself.
class Growth {
 public:
  explicit Growth(const Options& options) : options_(options) {}

  void measure(const std::string& system, const std::string& folder) {
    const std::unique_ptr<Store> store = start_store(system, options_, folder, kReplicas);
    populate(*store, 0, kFewKeys);
    overwrite(*store);
    const double before = memory_at_rest(*store);
    few_[system] = restart(*store);
    populate(*store, kFewKeys, options_.many_keys);
    const double after = memory_at_rest(*store);
    many_[system] = restart(*store);
    // A virtual machine of Java takes memory as it likes, not as its data needs it.
    if (system == "zookeeper") return;
    at_rest_[system] = {before / kMebibyte};
    memory_[system] = {(after - before) / static_cast<double>(options_.many_keys - kFewKeys) -
                       static_cast<double>(kKeySize + kValueSize)};
  }

  void measure_without_history(const std::string& folder) {
    const std::string own = folder + "/without-history";
    std::filesystem::create_directory(own);
    RkvStore store(options_.rkvd, options_.replications.front(), own, kReplicas,
                   {{"--history-mb", "0"}, nullptr});
    populate(store, 0, kFewKeys);
    overwrite(store);
    without_history_["rkv"] = {memory_at_rest(store) / kMebibyte};
  }

  void add_rows(Table& table) const {
    table.add_row("memory at rest, MiB", Better::kLess, at_rest_);
    table.add_row("the same without a history", Better::kLess, without_history_);
    table.add_row(fmt::format("restart with {} keys, s", grouped(kFewKeys)), Better::kLess, few_);
    table.add_row(fmt::format("restart with {} keys, s", grouped(options_.many_keys)),
                  Better::kLess, many_);
    table.add_row("overhead of a key, bytes", Better::kLess, memory_);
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

  std::vector<double> restart(Store& store) const {
    std::vector<double> runs;
    for (std::size_t run = 0; run < options_.runs; ++run) {
      runs.push_back(seconds_to_restart(store, key_of(0)));
      store.wait_until_quiet();
    }
    return runs;
  }

  const Options& options_;
  Runs at_rest_;
  Runs without_history_;
  Runs few_;
  Runs many_;
  Runs memory_;
};

}  // namespace

void measure_rates(Table& table, const std::string& folder) {
  const Options& options = table.options();
  for (const std::string& system : table.columns()) {
    Store& store = table.add_cluster(system, start_store(system, options, folder, kReplicas));
    const LoadPlan warm_up = {kMix, kInFlight, kConnections, kRatesWarmUp * options.seconds};
    ClosedLoop(store, table.data(), store.leader(), warm_up).run();
  }
  for (const Row& row : kRows) {
    const LoadRuns runs = table.measure(
        {row.workload, row.in_flight, row.connections, options.seconds, row.value_size, row.rate});
    const auto figure = [&row](const LoadResult& result) {
      return row.rate > 0 ? result.p99_us / 1000 : result.operations_per_second;
    };
    table.add_row(row.name, row.rate > 0 ? Better::kLess : Better::kMore, figures_of(runs, figure));
  }
  table.end_clusters();
  Growth growth(options);
  for (const std::string& system : table.columns()) growth.measure(system, folder);
  if (std::ranges::count(table.columns(), "rkv") > 0) growth.measure_without_history(folder);
  growth.add_rows(table);
}

}  // namespace rkv::bench
