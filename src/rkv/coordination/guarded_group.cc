#include "rkv/coordination/guarded_group.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <string>
#include <utility>

namespace rkv::cli {
namespace {

// The guard process. It must not allocate, since its parent had threads. The timer also counts a
// suspension of the machine.
[[noreturn]] void guard_group(pid_t group, int deadlines, TimePoint deadline) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, nullptr);
  setpgid(0, group);
  const int timer = timerfd_create(CLOCK_BOOTTIME, 0);
  for (bool goes_on = timer >= 0; goes_on;) {
    const itimerspec when{{}, {deadline.ns / kSecond, deadline.ns % kSecond}};
    std::array<pollfd, 2> waits = {{{deadlines, POLLIN, 0}, {timer, POLLIN, 0}}};
    goes_on = timerfd_settime(timer, TFD_TIMER_ABSTIME, &when, nullptr) == 0 &&
              ::poll(waits.data(), waits.size(), -1) > 0 && waits[0].revents != 0 &&
              read(deadlines, &deadline.ns, sizeof deadline.ns) == sizeof deadline.ns;
  }
  kill(-group, SIGKILL);
  _exit(0);
}

// A process in the background would be stopped for this.
void give_terminal(int terminal, pid_t group) {
  const auto before = std::signal(SIGTTOU, SIG_IGN);
  tcsetpgrp(terminal, group);
  std::signal(SIGTTOU, before);
}

}  // namespace

Result<std::unique_ptr<GuardedGroup>> GuardedGroup::start(ChildCommand command,
                                                          TimePoint deadline) {
  command.has_own_group = true;
  const Result<pid_t> child = start_child(command);
  if (!child.ok()) return child.status();
  std::unique_ptr<GuardedGroup> group(new GuardedGroup(child.value(), deadline));
  std::array<int, 2> ends{};
  const auto failure = [] {
    return Status::internal(std::string("cannot guard the command: ") + std::strerror(errno));
  };
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return failure();
  group->deadlines_ = ends[1];
  group->guard_ = fork();
  if (group->guard_ == 0) {
    close(ends[1]);
    guard_group(child.value(), ends[0], deadline);
  }
  const Status status = group->guard_ < 0 ? failure() : Status();
  close(ends[0]);
  if (!status.ok()) return status;
  setpgid(group->guard_, child.value());  // here too, so that it has happened on return
  return group;
}

// The guard or its zombie keeps the number of the group from being used again.
GuardedGroup::~GuardedGroup() {
  signal(SIGKILL);
  if (guard_ > 0) kill(guard_, SIGKILL);
  if (!status_) waitpid(command_, nullptr, 0);
  if (guard_ > 0) waitpid(guard_, nullptr, 0);
  if (deadlines_ >= 0) close(deadlines_);
  take_terminal();
}

void GuardedGroup::set_deadline(TimePoint deadline) {
  if (std::exchange(deadline_, deadline) == deadline) return;
  send(deadlines_, &deadline.ns, sizeof deadline.ns, MSG_NOSIGNAL | MSG_DONTWAIT);
}

void GuardedGroup::signal(int number) const { kill(-command_, number); }

std::optional<int> GuardedGroup::poll() {
  int status = 0;
  if (status_ || waitpid(command_, &status, WNOHANG | WUNTRACED) != command_) return status_;
  if (WIFSTOPPED(status)) {
    follow_stop(WSTOPSIG(status));
  } else {
    status_ = status;
  }
  return status_;
}

void GuardedGroup::take_terminal() {
  if (terminal_ < 0) return;
  give_terminal(terminal_, getpgrp());
  close(std::exchange(terminal_, -1));
}

// The command gets the terminal only when it uses it, so that a pager behind rkv keeps it.
void GuardedGroup::follow_stop(int number) {
  if (number == SIGSTOP) return;
  take_terminal();
  const int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
  if (terminal < 0) return;
  // Returns when the shell has brought rkv back.
  if (number == SIGTSTP || tcgetpgrp(terminal) != getpgrp()) raise(number);
  if (tcgetpgrp(terminal) == getpgrp()) {
    give_terminal(terminal_ = terminal, command_);
  } else {
    close(terminal);
  }
  signal(SIGCONT);
}

}  // namespace rkv::cli
