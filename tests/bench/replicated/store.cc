#include "store.h"

#include <algorithm>
#include <thread>

#include "bench/fail.h"

namespace rkv::bench {
namespace {

constexpr Duration kLeaderPatience = seconds(30);
constexpr std::chrono::milliseconds kPollPause{20};
// Quiet replicas together take less than this part of a processor over such a span.
constexpr double kQuietShare = 0.1;
constexpr std::chrono::milliseconds kQuietSpan{50};
constexpr Duration kQuietPatience = seconds(10);

}  // namespace

void StoreConnection::get_revision(std::size_t, std::string_view, std::uint64_t*) {
  fail("the bench reads no revisions of this system");
}

void StoreConnection::update(std::size_t, std::string_view, std::string_view, std::uint64_t*) {
  fail("the bench has no transactions for this system");
}

std::size_t Store::leader() {
  const TimePoint deadline = net::EventLoop::read_clock() + kLeaderPatience;
  while (net::EventLoop::read_clock() < deadline) {
    for (const auto& server : servers_) {
      if (!server->running()) fail(("a server has ended:\n" + server->log_end()).c_str());
    }
    const std::size_t leader = find_leader();
    if (leader < replicas()) return leader;
    std::this_thread::sleep_for(kPollPause);
  }
  fail("a cluster has no leader");
}

std::unique_ptr<WatchConnection> Store::watch(Flusher&, std::size_t,
                                              const std::vector<std::string>&, EventSink&) {
  fail("the bench has no watchers for this system");
}

double Store::cpu_seconds() const {
  double sum = 0;
  for (const auto& server : servers_) sum += server->cpu_seconds();
  return sum;
}

std::size_t Store::peak_memory() const {
  std::size_t most = 0;
  for (const auto& server : servers_) most = std::max(most, server->usage().memory_peak);
  return most;
}

void Store::forget_peak_memory() {
  for (const auto& server : servers_) server->reset_memory_peak();
}

void Store::wait_until_quiet() const {
  const TimePoint deadline = net::EventLoop::read_clock() + kQuietPatience;
  double before = cpu_seconds() + backend_cpu_seconds();
  while (net::EventLoop::read_clock() < deadline) {
    std::this_thread::sleep_for(kQuietSpan);
    const double now = cpu_seconds() + backend_cpu_seconds();
    if (now - before < kQuietShare * std::chrono::duration<double>(kQuietSpan).count()) return;
    before = now;
  }
}

}  // namespace rkv::bench
