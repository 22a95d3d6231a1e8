#include "restart.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <thread>

#include "bench/fail.h"

namespace rkv::bench {
namespace {

constexpr Duration kRestartPatience = seconds(120);
constexpr Duration kAttemptPatience = seconds(2);
constexpr std::chrono::milliseconds kPause{2};

class FirstRead final : private OperationSink {
 public:
  bool succeeds(Store& store, std::size_t replica, const std::string& key) {
    net::EventLoop loop;
    Flusher flusher(loop);
    const TimePoint end = net::EventLoop::read_clock() + kAttemptPatience;
    const auto connection = store.connect(flusher, replica, *this);
    if (!loop.run_until([&] { return connection->connected(); }, end)) return false;
    connection->get(0, key);
    return loop.run_until([this] { return is_ended_; }, end) && is_done_;
  }

 private:
  void operation_ended(std::size_t, bool is_done) override {
    is_ended_ = true;
    is_done_ = is_done;
  }

  bool is_ended_ = false;
  bool is_done_ = false;
};

// In a process of its own, because a server that is still starting may do what ends the bench.
bool serves(Store& store, std::size_t replica, const std::string& key) {
  std::fflush(nullptr);
  const pid_t reader = fork();
  if (reader < 0) fail_errno("fork");
  if (reader == 0) {
    dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
    _exit(FirstRead().succeeds(store, replica, key) ? 0 : 1);
  }
  int status = 0;
  waitpid(reader, &status, 0);
  return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

}  // namespace

double seconds_to_restart(Store& store, const std::string& key) {
  const std::size_t leader = store.leader();
  const std::size_t replica = store.reads_at_primary() ? leader : (leader + 1) % store.replicas();
  store.kill(replica);
  const TimePoint started = net::EventLoop::read_clock();
  store.start_again(replica);
  while (!serves(store, replica, key)) {
    if (net::EventLoop::read_clock() - started > kRestartPatience)
      fail("a killed server does not return");
    std::this_thread::sleep_for(kPause);
  }
  return static_cast<double>((net::EventLoop::read_clock() - started).ns) / 1e9;
}

}  // namespace rkv::bench
