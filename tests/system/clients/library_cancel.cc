// library_cancel SERVERS DOWN PID...: cancels the waits of librkv, at a cluster without keys. It
// pauses the replicas with these pids for a while. Nothing listens at the address DOWN. Says what
// was not as it should be.
//
// Waits and timeouts last an hour here, so the program hangs if a cancel is lost.

#include <librkv_coordination.h>
#include <pthread.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "library_expect.h"

namespace {

constexpr std::chrono::hours kHour{1};
// The cancel must work at every moment. After this time the wait has most likely begun.
constexpr std::chrono::milliseconds kSoon{200};

std::atomic<librkv::Lock*> lock_to_cancel{nullptr};

librkv::Client patient_client(const std::string& servers) {
  librkv::ClientOptions options;
  options.timeout = kHour;
  return librkv::Client(servers, options);
}

void await_keys(librkv::Client& client, const std::string& prefix, std::uint64_t count) {
  while (client.count(librkv::Range::of_prefix(prefix)).count != count) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

// Cancels `wait` from another thread.
template <typename Waiter>
void expect_canceled(Waiter& waiter, std::chrono::microseconds delay,
                     const std::function<librkv::Result()>& wait, const std::string& what) {
  std::thread other([&] {
    std::this_thread::sleep_for(delay);
    waiter.cancel();
  });
  expect(wait(), Code::kCanceled, what);
  other.join();
}

void check_cancel_comes_first(librkv::Client& client) {
  librkv::Watcher watcher(client, "first");
  watcher.cancel();
  watcher.cancel();
  expect(client.put("other", ""), Code::kOk, "a call of the client beside a canceled watcher");
  expect(watcher.next(kHour), Code::kCanceled, "a next() after cancel()");
  expect(watcher.next({}), Code::kOk, "the next() behind it");

  librkv::Lock lock(client, "first");
  lock.cancel();
  expect(lock.acquire(kHour), Code::kCanceled, "an acquire() after cancel()");
  expect(lock.acquire(kHour), Code::kOk, "the acquire() behind it");
  lock.cancel();
  expect(lock.set_value("mine"), Code::kOk, "a set_value() after cancel()");

  librkv::LeaderWatcher leaders(client, "first");
  leaders.cancel();
  expect(leaders.next(kHour), Code::kCanceled, "a look at the leader after cancel()");
  expect(leaders.next(kHour).value == "mine", "a lock that is held stays held");
  expect_canceled(leaders, kSoon, [&] { return leaders.next(kHour); }, "a wait for another leader");
}

void check_no_event_is_lost(librkv::Client& client, const std::string& servers) {
  constexpr int kPuts = 300;
  librkv::Watcher watcher(client, "counter");
  expect(watcher.next({}), Code::kOk, "the beginning of a watch");
  expect_canceled(watcher, kSoon, [&] { return watcher.next(kHour); }, "a wait for a change");
  std::thread writer([&] {
    librkv::Client own = patient_client(servers);
    for (int i = 0; i < kPuts; ++i) {
      if (!own.incr("counter").ok()) std::abort();
      if (i % 2 == 0) watcher.cancel();
    }
  });
  int seen = 0;
  int canceled = 0;
  while (seen < kPuts && failures == 0) {
    const librkv::WatchResult changes = watcher.next(kHour);
    canceled += changes.code == Code::kCanceled ? 1 : 0;
    if (changes.code != Code::kCanceled) expect(changes, Code::kOk, "a wait among cancels");
    for (const librkv::Event& event : changes.events) {
      expect(event.entry && event.entry->value == std::to_string(++seen), "each event comes once");
    }
  }
  writer.join();
  expect(canceled > 0 || watcher.next(kHour).code == Code::kCanceled, "the cancels arrive");
}

// The cancel meets the grant, the connection of the renewals, the put of the key, or the wait.
void check_queue_is_left(librkv::Client& client) {
  librkv::Lock holder(client, "queue", kHour);
  expect(holder.acquire({}), Code::kOk, "the first acquire");
  librkv::Lock waiter(client, "queue", kHour);
  for (std::chrono::microseconds delay{50}; delay < kSoon; delay += delay / 4) {
    expect_canceled(waiter, delay, [&] { return waiter.acquire(kHour); }, "a wait for a lock");
    expect(waiter.safe_for().count() == 0, "a canceled waiter has no lock");
    await_keys(client, "queue/", 1);
  }
  expect(holder.release(), Code::kOk, "a release");
  expect(waiter.acquire(kHour), Code::kOk, "an acquire after many canceled ones");
}

void check_signal(librkv::Client& client, const std::string& servers) {
  librkv::Lock holder(client, "signal", kHour);
  expect(holder.acquire({}), Code::kOk, "the first acquire");
  librkv::Lock waiter(client, "signal", kHour);
  lock_to_cancel = &waiter;
  std::signal(SIGUSR1, [](int /*number*/) { lock_to_cancel.load()->cancel(); });
  std::thread other([&, waiting = pthread_self()] {
    librkv::Client own = patient_client(servers);
    await_keys(own, "signal/", 2);
    pthread_kill(waiting, SIGUSR1);
  });
  expect(waiter.acquire(kHour), Code::kCanceled, "a wait that a signal handler cancels");
  other.join();
  await_keys(client, "signal/", 1);
}

void check_without_answers(librkv::Client& client, const std::string& why) {
  librkv::Watcher watcher(client, "silent");
  expect_canceled(watcher, kSoon, [&] { return watcher.next(kHour); }, "a watch while " + why);
  librkv::Lock lock(client, "silent");
  expect_canceled(lock, kSoon, [&] { return lock.acquire(kHour); }, "an acquire while " + why);
  librkv::LeaderWatcher leaders(client, "silent");
  expect_canceled(
      leaders, kSoon, [&] { return leaders.next(kHour); }, "a look at the leader while " + why);
}

// Two waiters are in the queue when the replicas begin to hang. One is destroyed during the outage.
void check_hanging_servers(librkv::Client& client, const std::string& servers,
                           const std::vector<pid_t>& replicas) {
  librkv::Lock holder(client, "hang", kHour);
  expect(holder.acquire({}), Code::kOk, "the first acquire");
  librkv::Client of_kept = patient_client(servers);
  librkv::Client of_destroyed = patient_client(servers);
  librkv::Lock kept(of_kept, "hang", kHour);
  librkv::Lock destroyed_holder(client, "hang2", kHour);
  expect(destroyed_holder.acquire({}), Code::kOk, "the first acquire of another lock");
  std::optional<librkv::Lock> destroyed(std::in_place, of_destroyed, "hang2", kHour);
  std::array<Code, 2> codes{};
  std::thread first([&] { codes[0] = kept.acquire(kHour).code; });
  std::thread second([&] { codes[1] = destroyed->acquire(kHour).code; });
  await_keys(client, "hang", 4);

  for (const pid_t replica : replicas) kill(replica, SIGSTOP);
  kept.cancel();
  destroyed->cancel();
  first.join();
  second.join();
  destroyed.reset();
  expect(codes[0] == Code::kCanceled && codes[1] == Code::kCanceled, "both waits are canceled");
  expect_canceled(
      kept, kSoon, [&] { return kept.acquire(kHour); }, "a second acquire in the outage");
  check_without_answers(client, "all servers hang");
  for (const pid_t replica : replicas) kill(replica, SIGCONT);

  await_keys(client, "hang/", 1);
  expect(holder.release(), Code::kOk, "a release after the outage");
  expect(kept.acquire(kHour), Code::kOk, "an acquire after the outage");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 4) return 2;
  std::vector<pid_t> replicas;
  for (int i = 3; i < argc; ++i) replicas.push_back(std::stoi(argv[i]));
  librkv::Client client = patient_client(argv[1]);
  check_cancel_comes_first(client);
  check_no_event_is_lost(client, argv[1]);
  check_queue_is_left(client);
  check_signal(client, argv[1]);
  check_hanging_servers(client, argv[1], replicas);
  librkv::Client of_nobody = patient_client(argv[2]);
  check_without_answers(of_nobody, "all servers are down");
  return failures == 0 ? 0 : 1;
}
