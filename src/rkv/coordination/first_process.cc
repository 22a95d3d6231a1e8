#include "rkv/coordination/first_process.h"

#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <string>

#include "rkv/coordination/child.h"
#include "rkv/coordination/passed_signals.h"
#include "rkv/io/exit_status.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

// A signal or the end of a child cuts this wait short.
constexpr Duration kReapStep = milliseconds(900);

[[noreturn]] void serve_as_first_process(pid_t child, const PassedSignals& signals) {
  while (true) {
    int status = 0;
    const pid_t ended = waitpid(-1, &status, WNOHANG);
    if (ended == child) _exit(shell_status_of(status));
    const PassedSignals::Taken taken = signals.take(ended > 0 ? Duration() : kReapStep);
    // The child is in the same process group, so it has a typed signal already.
    if (taken.number != 0 && !taken.is_typed) kill(child, taken.number);
  }
}

}  // namespace

void leave_first_process() {
  if (getpid() != 1) return;
  // An ignored SIGCHLD is inherited, and would drop the status.
  std::signal(SIGCHLD, SIG_DFL);
  const PassedSignals signals;
  const pid_t child = fork();
  if (child < 0) {
    write_error(std::string("cannot start a second process: ") + std::strerror(errno));
    _exit(kExitError);
  }
  if (child > 0) serve_as_first_process(child, signals);
  signals.unblock();
}

}  // namespace rkv::cli
