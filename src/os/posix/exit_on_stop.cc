#include "os/posix/exit_on_stop.h"

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <cstring>

namespace rkv::posix {
namespace {

std::atomic<const char*> line_at_stop{""};

void exit_with_line(int /*signal*/) {
  const char* const line = line_at_stop;
  constexpr int kWaitMs = 1000;
  pollfd room{STDERR_FILENO, POLLOUT, 0};
  if (poll(&room, 1, kWaitMs) <= 0) _exit(EXIT_SUCCESS);
  [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, line, std::strlen(line));
  _exit(EXIT_SUCCESS);
}

}  // namespace

// A handler, because the default action may be to ignore the signal: in a background job of a
// shell, and in the first process of a container.
ExitOnStop::ExitOnStop(const char* line) {
  line_at_stop = line;
  struct sigaction action{};
  action.sa_handler = exit_with_line;
  sigemptyset(&action.sa_mask);
  sigaddset(&action.sa_mask, SIGTERM);
  sigaddset(&action.sa_mask, SIGINT);
  sigaction(SIGTERM, &action, &earlier_term_);
  sigaction(SIGINT, &action, &earlier_interrupt_);
  pthread_sigmask(SIG_UNBLOCK, &action.sa_mask, &earlier_mask_);
}

ExitOnStop::~ExitOnStop() {
  pthread_sigmask(SIG_SETMASK, &earlier_mask_, nullptr);
  sigaction(SIGTERM, &earlier_term_, nullptr);
  sigaction(SIGINT, &earlier_interrupt_, nullptr);
}

}  // namespace rkv::posix
