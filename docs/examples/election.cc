// election SERVERS NAME: a candidate. While it leads, it counts rounds in the key scheduler/rounds.
// election SERVERS: prints who leads, and each change.
//
// SIGINT or SIGTERM ends either one, and the next candidate then leads at once. If a leader is
// killed, the next one waits for the time to live. CMakeLists.txt builds the program.

#include <librkv_coordination.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string>
#include <thread>

namespace {

constexpr const char* kLockName = "scheduler/leader";
constexpr std::chrono::seconds kTtl{5};
constexpr std::chrono::seconds kRoundTimeMax{1};  // a round begins only if the lock lasts longer
constexpr std::chrono::milliseconds kPause{200};
constexpr std::chrono::hours kLongWait{1};

std::atomic<bool> is_stopping{false};

// While it lives, SIGINT and SIGTERM set is_stopping and cancel the wait of a lock or a watcher.
template <typename Waiter>
class StopOnSignal {
 public:
  explicit StopOnSignal(Waiter& waiter) {
    waiter_to_cancel = &waiter;
    for (const int number : {SIGINT, SIGTERM}) std::signal(number, stop);
  }
  ~StopOnSignal() { waiter_to_cancel = nullptr; }
  StopOnSignal(const StopOnSignal&) = delete;
  StopOnSignal& operator=(const StopOnSignal&) = delete;

 private:
  static void stop(int /*number*/) {
    is_stopping = true;
    if (Waiter* const waiter = waiter_to_cancel) waiter->cancel();
  }

  static inline std::atomic<Waiter*> waiter_to_cancel{nullptr};
};

void say(const std::string& line) { std::cout << line + '\n' << std::flush; }

// Reports a failure and pauses. False: another try is of no use.
bool may_try_again(const librkv::Result& result) {
  if (result.code == librkv::Code::kCanceled) return true;
  std::cerr << "election: " + result.reason + '\n';
  std::this_thread::sleep_for(kPause);
  return result.code != librkv::Code::kInvalid && result.code != librkv::Code::kDenied;
}

// A process may be paused beyond its time. So each write has the condition that it still leads.
void lead(librkv::Client& client, librkv::Lock& lock, const std::string& name) {
  const std::string who = name + " with fence " + std::to_string(lock.fence());
  librkv::Transaction round;
  round.compares = {lock.is_mine()};
  round.then = {librkv::Step::incr("scheduler/rounds", 1)};
  say(who + " leads");
  while (!is_stopping && lock.safe_for() > kRoundTimeMax) {
    const librkv::TransactResult done = client.transact(round, kRoundTimeMax);
    if (done.ok() && !done.succeeded) break;
    if (done.ok()) say(who + " did round " + std::to_string(done.steps.front().number));
    std::this_thread::sleep_for(kPause);
  }
  say(who + " stops");
}

int campaign(librkv::Client& client, const std::string& name) {
  librkv::Lock lock(client, kLockName, kTtl);
  const StopOnSignal<librkv::Lock> signals(lock);
  while (!is_stopping) {
    librkv::Result result = lock.acquire(kLongWait);
    if (result.code == librkv::Code::kConditionFailed) continue;  // another one still leads
    if (result.ok()) {
      result = lock.set_value(name);
      if (result.ok()) lead(client, lock, name);
      static_cast<void>(lock.release());  // if this fails, the lock ends with its time to live
    }
    if (!result.ok() && !may_try_again(result)) return EXIT_FAILURE;
  }
  return EXIT_SUCCESS;
}

int observe(librkv::Client& client) {
  librkv::LeaderWatcher watcher(client, kLockName);
  const StopOnSignal<librkv::LeaderWatcher> signals(watcher);
  while (!is_stopping) {
    const librkv::LeaderResult leader = watcher.next(kLongWait);
    if (!leader.ok() && !may_try_again(leader)) return EXIT_FAILURE;
    if (!leader.has_changed) continue;
    say(leader.value ? *leader.value + " with fence " + std::to_string(leader.fence) + " leads"
                     : "nobody leads");
  }
  return EXIT_SUCCESS;
}

}  // namespace

int main(int argument_count, char** arguments) {
  if (argument_count < 2 || argument_count > 3) {
    std::cerr << "usage: election SERVERS [NAME]\n";
    return 2;
  }
  librkv::Client client(arguments[1]);
  return argument_count == 3 ? campaign(client, arguments[2]) : observe(client);
}
