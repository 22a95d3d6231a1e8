#include "beside.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <vector>

#include "etcd_store.h"
#include "kube_client.h"
#include "table.h"

namespace rkv::bench {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kLongValueSize = 16 * 1024;
// The puts before a run. They let the heap of a replica grow to the size that it has under load.
constexpr std::size_t kWarmUpPuts = 20'000;
constexpr std::size_t kLargeValueSize = 3200;
constexpr std::size_t kKeysOfPage = 500;
// The keys that differ only in their last kListedDigits are kListedKeys.
constexpr std::size_t kListedDigits = 5;
constexpr std::size_t kListedKeys = 100'000;
// A run on a large state is this many times as long as others, so that it includes merges.
constexpr double kLargeRunFactor = 10;

std::unique_ptr<GatewayStore> start_build(const Options& options, const std::string& column,
                                          const fs::path& folder, std::size_t replicas,
                                          const std::vector<std::string>& rkvd_options = {}) {
  const fs::path build =
      column == "rkv" ? fs::path(options.rkvd).parent_path().string() : options.beside;
  fs::remove_all(folder);
  fs::create_directory(folder);
  return std::make_unique<GatewayStore>(build / "rkvd", build / "rkv-etcd", folder, replicas,
                                        rkvd_options);
}

void add_costs(Table& table, const std::string& name, const LoadRuns& runs) {
  table.add_row(name + ", a second", Better::kMore,
                figures_of(runs, &LoadResult::operations_per_second));
  table.add_row("  the leader's loop, us", Better::kLess,
                figures_of(runs, &LoadResult::loop_cpu_us));
  table.add_row("  all threads of the leader, us", Better::kLess,
                figures_of(runs, &LoadResult::leader_cpu_us));
  table.add_row("  the load generator, us", Better::kLess,
                figures_of(runs, &LoadResult::generator_cpu_us));
}

// ---- calls --------------------------------------------------------------------------------------

void measure_calls(Table& table, const std::string& folder) {
  const Options& options = table.options();
  for (const std::string& column : table.columns()) {
    table.add_cluster(column, start_build(options, column, fs::path(folder) / column, kReplicas));
  }
  // Updates go through a gateway, and the other calls straight to rkvd.
  const auto add = [&](const Workload& workload, std::size_t in_flight, std::size_t size) {
    const LoadPlan plan{workload, in_flight, 4, options.seconds, size};
    const LoadPlan warm_up{{"put", 0, true}, in_flight, 4, 0, size};
    LoadRuns runs;
    table.take_turns([&](const std::string& column, Store& gateways) {
      Store& cluster = static_cast<GatewayStore&>(gateways).cluster();
      Store& store = workload.has_updates ? gateways : cluster;
      ClosedLoop(cluster, table.data(), cluster.leader(), warm_up).repeat(kWarmUpPuts);
      runs[column].push_back(ClosedLoop(store, table.data(), store.leader(), plan).run());
    });
    add_costs(table, workload.name, runs);
  };
  add({"gets of 128 bytes", 100, true}, kInFlight, kValueSize);
  add({"puts of 128 bytes", 0, true}, kInFlight, kValueSize);
  add({"updates of 2 KiB", 0, true, true}, 64, KubeClient::kObjectSize);
  add({"puts of 16 KiB", 0, true}, 64, kLongValueSize);
}

// ---- lists --------------------------------------------------------------------------------------

void add_list(Table& table, const std::string& name, std::size_t page_keys, bool is_keys_only) {
  Runs times_ms;
  Runs servers_ms;
  const auto cpu_ms = [](const Store& it) {
    return (it.cpu_seconds() + it.backend_cpu_seconds()) * 1000;
  };
  table.take_turns([&](const std::string& column, Store& store) {
    KubeClient client(store.port((store.leader() + 1) % kReplicas));
    const double before_ms = cpu_ms(store);
    const TimePoint begun = net::EventLoop::read_clock();
    client.list("/listed/", kListedKeys, page_keys, is_keys_only);
    times_ms[column].push_back(ms_since(begun));
    servers_ms[column].push_back(cpu_ms(store) - before_ms);
  });
  table.add_row(name + ", ms", Better::kLess, times_ms);
  table.add_row("  processor time of servers, ms", Better::kLess, servers_ms);
}

void measure_long_lists(Table& table, const std::string& folder) {
  for (const std::string& column : table.columns()) {
    Store& store = table.add_cluster(
        column, start_build(table.options(), column, fs::path(folder) / column, kReplicas));
    KubeClient(store.port(store.leader())).put_keys("/listed/", kListedKeys);
  }
  add_list(table, "100,000 keys, whole", 0, false);
  add_list(table, "in pages of 500", kKeysOfPage, false);
  add_list(table, "their keys alone", 0, true);
}

// ---- a large state ------------------------------------------------------------------------------

// The files may come and go meanwhile.
std::vector<fs::path> files_of_state(const fs::path& folder) {
  std::vector<fs::path> files;
  for (const fs::directory_entry& each : fs::directory_iterator(folder / "1" / "store")) {
    const fs::path extension = each.path().extension();
    if (extension == ".sst" || extension == ".blob") files.push_back(each.path());
  }
  return files;
}

void drop_from_page_cache(const std::vector<fs::path>& files) {
  for (const fs::path& path : files) {
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) continue;
    ::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
    ::close(descriptor);
  }
}

// Each run lists other keys, as far as there are some.
std::vector<double> cold_lists_ms(Store& store, const DataSet& data, const fs::path& folder,
                                  std::size_t runs) {
  std::vector<double> times_ms;
  for (std::size_t run = 0; run < runs; ++run) {
    const std::string& key = data.key(run % (data.size() / kListedKeys) * kListedKeys);
    store.wait_until_quiet();
    drop_from_page_cache(files_of_state(folder));
    KubeClient client(store.port(0));
    const TimePoint begun = net::EventLoop::read_clock();
    client.list(key.substr(0, key.size() - kListedDigits), kListedKeys, kKeysOfPage);
    times_ms.push_back(ms_since(begun));
  }
  return times_ms;
}

// The builds run one after the other: two such states would compete for the page cache.
void measure_large_state(Table& table, const std::string& parent) {
  const Options& options = table.options();
  const DataSet data(options.large_keys);
  const fs::path folder = fs::path(parent) / "large";
  const LoadPlan plan{
      {"mixed", 50, true}, kInFlight, 4, options.seconds * kLargeRunFactor, kLargeValueSize};
  LoadRuns mixed;
  Runs loads_s;
  Runs lists_ms;
  Runs files;
  for (const std::string& column : table.columns()) {
    const auto store = start_build(options, column, folder, 1, {"--memory-mb", "512"});
    const TimePoint begun = net::EventLoop::read_clock();
    ClosedLoop(store->cluster(), data, 0, plan).populate();
    loads_s[column] = {ms_since(begun) / 1000};
    for (std::size_t run = 0; run < options.runs; ++run) {
      mixed[column].push_back(ClosedLoop(store->cluster(), data, 0, plan).run());
    }
    lists_ms[column] = cold_lists_ms(*store, data, folder, options.runs);
    files[column] = {static_cast<double>(files_of_state(folder).size())};
  }
  table.add_row(fmt::format("loading {} keys, s", grouped(data.size())), Better::kLess, loads_s);
  add_costs(table, "gets and puts", mixed);
  table.add_row("  peak memory, MiB", Better::kLess,
                figures_of(mixed, &LoadResult::peak_memory_mib));
  table.add_row("100,000 keys from a cold disk, ms", Better::kLess, lists_ms);
  table.add_row("files of the state", Better::kLess, files);
}

}  // namespace

void measure_beside(const Options& options, const std::string& folder) {
  for (const std::string& part : options.parts) {
    Table table(options, part, {"rkv", "other"});
    const auto measure = part == "calls"   ? measure_calls
                         : part == "lists" ? measure_long_lists
                                           : measure_large_state;
    measure(table, folder);
  }
}

}  // namespace rkv::bench
