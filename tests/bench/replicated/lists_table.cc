#include <fmt/core.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <future>
#include <string>

#include "kube_client.h"
#include "systems.h"
#include "table.h"

namespace rkv::bench {
namespace {

constexpr std::size_t kPageKeys = 500;
constexpr std::size_t kManyWatchers = 1000;
constexpr std::size_t kWatchConnections = 10;
constexpr Duration kSteadyInterval = milliseconds(5);
constexpr const char* kWatched = "/watched/";

// Two of three API servers call a follower.
std::uint16_t follower_port(Store& store) { return store.port((store.leader() + 1) % kReplicas); }

double time_ms(const std::function<void()>& work) {
  const TimePoint begun = net::EventLoop::read_clock();
  work();
  return ms_since(begun);
}

void add_ms(Table& table, const std::string& name,
            const std::function<double(std::uint16_t port)>& measure) {
  Runs runs;
  table.take_turns([&](const std::string& system, Store& store) {
    runs[system].push_back(measure(follower_port(store)));
  });
  table.add_row(name, Better::kLess, runs);
}

double lag_of_one_watcher_ms(std::uint16_t port) {
  constexpr std::size_t kPuts = 3000;
  KubeClient client(port);
  client.watch(kWatched, 1, 1);
  client.put_keys(kWatched, kPuts);
  return median(client.wait_for_events_ms(kPuts));
}

double burst_ms(std::uint16_t port, std::size_t watchers, std::size_t puts) {
  KubeClient client(port);
  client.watch(kWatched, watchers, kWatchConnections);
  return time_ms([&] {
    client.put_keys(kWatched, puts);
    client.wait_for_events_ms(watchers * puts);
  });
}

void add_watches(Table& table) {
  add_ms(table, "events of one watcher", lag_of_one_watcher_ms);
  add_ms(table, "the same after 1,000 have left", [](std::uint16_t port) {
    KubeClient(port).watch(kWatched, kManyWatchers, kWatchConnections);
    return lag_of_one_watcher_ms(port);
  });
  add_ms(table, "1,000 puts to 100 watchers",
         [](std::uint16_t port) { return burst_ms(port, 100, 1000); });
  add_ms(table, "100 puts to 1,000 watchers",
         [](std::uint16_t port) { return burst_ms(port, kManyWatchers, 100); });
  add_ms(table, "begin 1,000 watches on one stream", [](std::uint16_t port) {
    KubeClient client(port);
    return time_ms([&] { client.watch(kWatched, kManyWatchers, 1); });
  });
}

// The puts have a thread of their own, so that the client's work on the list does not delay them.
void add_whole_list(Table& table, const std::string& prefix, std::size_t keys) {
  Runs lists;
  Runs puts;
  table.take_turns([&](const std::string& system, Store& store) {
    const std::uint16_t port = follower_port(store);
    KubeClient client(port);
    std::atomic<bool> is_over = false;
    auto steady = std::async(std::launch::async, [&] {
      return KubeClient(port).put_steadily_ms(kSteadyInterval, [&] { return is_over.load(); });
    });
    lists[system].push_back(time_ms([&] { client.list(prefix, keys, 0); }));
    is_over = true;
    std::vector<double> times_ms = steady.get();
    std::ranges::sort(times_ms);
    puts[system].push_back(times_ms[times_ms.size() * 99 / 100]);
  });
  table.add_row(fmt::format("a whole list of {} keys", grouped(keys)), Better::kLess, lists);
  table.add_row("p99 of puts beside that list", Better::kLess, puts);
}

void add_pages_and_count(Table& table, const std::string& prefix, std::size_t keys) {
  add_ms(table, fmt::format("{} keys in pages of {}", grouped(keys), kPageKeys),
         [&](std::uint16_t port) {
           KubeClient client(port);
           return time_ms([&] { client.list(prefix, keys, kPageKeys); });
         });
  add_ms(table, fmt::format("a count of {} keys", grouped(keys)), [&](std::uint16_t port) {
    KubeClient client(port);
    std::vector<double> times_ms(9);
    for (double& each : times_ms) each = time_ms([&] { client.count(prefix, keys); });
    return median(times_ms);
  });
}

}  // namespace

void measure_lists(Table& table, const std::string& folder) {
  const std::size_t many = table.options().many_keys / 10;
  const std::size_t few = many / 10;
  for (const std::string& system : table.columns()) {
    Store& store = table.add_cluster(system, start_etcd_api(system, table.options(), folder));
    KubeClient client(store.port(store.leader()));
    client.put_keys("/many/", many);
    client.put_keys("/few/", few);
  }
  add_watches(table);
  add_whole_list(table, "/many/", many);
  add_pages_and_count(table, "/many/", many);
  add_pages_and_count(table, "/few/", few);
}

}  // namespace rkv::bench
