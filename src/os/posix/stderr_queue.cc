#include "os/posix/stderr_queue.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <mutex>
#include <new>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace rkv::posix {
namespace {

constexpr int kLastLinesWaitMs = 2000;

std::atomic<bool> has_queued_lines = false;

// A signal handler may call this.
void await_last_lines() {
  constexpr int kStepMs = 10;
  for (int waited_ms = 0; has_queued_lines && waited_ms < kLastLinesWaitMs; waited_ms += kStepMs)
    poll(nullptr, 0, kStepMs);
}

// The handler of a sanitizer stays.
void await_last_lines_at(int signal) {
  struct sigaction action{};
  if (sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) return;
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  action.sa_handler = [](int number) {
    await_last_lines();
    raise(number);
  };
  sigaction(signal, &action, nullptr);
}

class StderrQueue {
 public:
  // O_NONBLOCK on descriptor 2 would count for other processes too, so a pipe is opened again.
  StderrQueue(bool is_socket, std::function<void(std::uint64_t)> report)
      : is_socket_(is_socket), report_(std::move(report)) {
    const int own = open("/proc/self/fd/2", O_WRONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);
    if (own >= 0) descriptor_ = own;
  }

  void add(std::string_view line) {
    const std::lock_guard lock(mutex_);
    if (!has_queued_lines) line = write_within(0, line);
    if (line.empty()) return;
    for (; lines_.size() > 1 && bytes_ + line.size() > kStderrQueueBytesMax; ++dropped_) {
      bytes_ -= lines_[1].size();  // the first one may be written in part
      lines_.erase(lines_.begin() + 1);
    }
    try {
      bytes_ += lines_.emplace_back(line).size();
    } catch (const std::bad_alloc&) {
      ++dropped_;
    }
    has_queued_lines = true;
    changed_.notify_one();
  }

  [[noreturn]] void write_for_ever() {
    std::unique_lock lock(mutex_);
    while (true) {
      has_queued_lines = !lines_.empty() || dropped_ > 0;
      changed_.wait(lock, [] { return has_queued_lines.load(); });
      const std::uint64_t dropped = lines_.empty() ? std::exchange(dropped_, 0) : 0;
      const std::string line = dropped > 0 ? std::string() : std::move(lines_.front());
      if (dropped == 0) lines_.pop_front();
      bytes_ -= line.size();
      lock.unlock();
      if (dropped > 0) report_(dropped);
      for (std::string_view rest = line; !rest.empty();) rest = write_within(-1, rest);
      lock.lock();
    }
  }

 private:
  // Returns what found no room. After an error nothing is left: nobody will read it.
  std::string_view write_within(int timeout_ms, std::string_view text) const {
    pollfd room{descriptor_, POLLOUT, 0};
    while (!text.empty() && poll(&room, 1, timeout_ms) > 0) {
      const std::size_t size = std::min<std::size_t>(text.size(), PIPE_BUF);
      const ssize_t count = is_socket_ ? send(descriptor_, text.data(), size, MSG_DONTWAIT)
                                       : write(descriptor_, text.data(), size);
      if (count < 0) return errno == EAGAIN || errno == EINTR ? text : std::string_view();
      text.remove_prefix(static_cast<std::size_t>(count));
    }
    return text;
  }

  const bool is_socket_;
  const std::function<void(std::uint64_t)> report_;
  int descriptor_ = STDERR_FILENO;
  std::mutex mutex_;  // for all below, and for changes of has_queued_lines
  std::condition_variable changed_;
  std::deque<std::string> lines_;
  std::size_t bytes_ = 0;
  std::uint64_t dropped_ = 0;
};

}  // namespace

// The stream itself is replaced, as glibc allows. So the last words of a failed check or of an
// exception take the same way as the log.
void queue_stderr(std::function<void(std::uint64_t dropped)> report) {
  struct stat facts = {};
  if (fstat(STDERR_FILENO, &facts) != 0 || S_ISREG(facts.st_mode)) return;
  static auto* const kQueue = new StderrQueue(S_ISSOCK(facts.st_mode), std::move(report));
  const auto add = [](void* /*cookie*/, const char* bytes, std::size_t size) {
    kQueue->add({bytes, size});
    return static_cast<ssize_t>(size);
  };
  FILE* const stream = fopencookie(nullptr, "w", {nullptr, add, nullptr, nullptr});
  if (stream == nullptr) return;
  setvbuf(stream, nullptr, _IONBF, 0);
  stderr = stream;
  // The thread inherits this mask, so signals go to the program's own threads.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  std::thread([] { kQueue->write_for_ever(); }).detach();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  std::atexit(await_last_lines);
  std::at_quick_exit(await_last_lines);
  for (const int signal : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL}) await_last_lines_at(signal);
}

}  // namespace rkv::posix
