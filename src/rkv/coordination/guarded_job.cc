#include "rkv/coordination/guarded_job.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

namespace rkv::cli {
namespace {

// A process in the background would be stopped for this.
void give_terminal(int terminal, pid_t group) {
  const auto before = std::signal(SIGTTOU, SIG_IGN);
  tcsetpgrp(terminal, group);
  std::signal(SIGTTOU, before);
}

Status cannot_guard(int error) {
  return Status::internal(std::string("cannot guard the command: ") + std::strerror(error));
}

}  // namespace

Result<std::unique_ptr<GuardedJob>> GuardedJob::prepare(std::vector<std::string> words) {
  // An ignored SIGCHLD is inherited, and would drop the status.
  std::signal(SIGCHLD, SIG_DFL);
  std::array<int, 2> ends{};
  // If the guard dies, rkv adopts the job.
  if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0 ||
      socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return cannot_guard(errno);
  }
  const pid_t guard = fork();
  const int error = errno;
  if (guard == 0) {
    close(ends[1]);
    become_guard(std::move(words), ends[0]);
  }
  close(ends[0]);
  if (guard > 0) return std::unique_ptr<GuardedJob>(new GuardedJob(guard, ends[1]));
  close(ends[1]);
  return cannot_guard(error);
}

GuardedJob::~GuardedJob() {
  close(socket_);
  if (guard_ > 0) {
    kill(guard_, SIGCONT);
    waitpid(guard_, nullptr, 0);
  }
  take_terminal();
}

void GuardedJob::start(const std::vector<std::string>& variables, TimePoint deadline) {
  set_deadline(deadline);
  bool is_sent = true;
  for (const std::string& each : variables) is_sent &= tell(GuardMessage::Kind::kVariable, 0, each);
  // poll() then reports that the guard has died.
  if (!is_sent || !tell(GuardMessage::Kind::kStart, 0)) kill(guard_, SIGKILL);
}

void GuardedJob::set_deadline(TimePoint deadline) {
  if (deadline != deadline_ && tell(GuardMessage::Kind::kDeadline, deadline.ns))
    deadline_ = deadline;
}

void GuardedJob::pass_on(int number) const { tell(GuardMessage::Kind::kSignalCommand, number); }

void GuardedJob::signal_all(int number) const { tell(GuardMessage::Kind::kSignalAll, number); }

GuardedJob::State GuardedJob::poll() {
  if (guard_ > 0) look_at_guard();
  take_messages();
  if (state_.is_unguarded) {
    // Children that are older than the guard come from before the exec of rkv.
    state_.has_ended = signal_descendants(SIGKILL, birth_) == 0;
    while (waitpid(-1, nullptr, WNOHANG) > 0) {
    }
  }
  if (state_.status || state_.has_ended) take_terminal();
  return state_;
}

bool GuardedJob::tell(GuardMessage::Kind kind, std::int64_t value, std::string_view text) const {
  const GuardMessage message{kind, value};
  std::string packet(reinterpret_cast<const char*>(&message), sizeof message);
  packet += text;
  return send(socket_, packet.data(), packet.size(), MSG_NOSIGNAL | MSG_DONTWAIT) > 0;
}

void GuardedJob::look_at_guard() {
  int status = 0;
  if (waitpid(guard_, &status, WNOHANG | WUNTRACED) != guard_) return;
  if (WIFSTOPPED(status)) {
    kill(guard_, SIGCONT);
    return;
  }
  guard_ = -1;
  state_.has_ended = status == 0;
  state_.is_unguarded = status != 0;
}

void GuardedJob::take_messages() {
  using enum GuardMessage::Kind;
  for (GuardMessage message;;) {
    const ssize_t size = recv(socket_, &message, sizeof message, MSG_DONTWAIT);
    // This error comes once if the guard has left packets unread. Its own packets follow.
    if (size < 0 && errno == ECONNRESET) continue;
    if (size <= 0) return;
    const int value = static_cast<int>(message.value);
    if (message.kind == kStarted) group_ = value;
    if (message.kind == kStopped && guard_ > 0) follow_stop(value);
    if (message.kind == kLate) state_.is_late = true;
    if (message.kind == kEnded) {
      state_.status = value;
      state_.had_terminal = terminal_ >= 0;
    }
  }
}

void GuardedJob::take_terminal() {
  if (terminal_ < 0) return;
  give_terminal(terminal_, getpgrp());
  close(std::exchange(terminal_, -1));
}

// The command gets the terminal only when it uses it, so that a pager behind rkv keeps it.
void GuardedJob::follow_stop(int number) {
  take_terminal();
  const int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
  if (terminal < 0) return;
  // Returns when the shell has brought rkv back.
  if (number == SIGTSTP || tcgetpgrp(terminal) != getpgrp()) raise(number);
  if (tcgetpgrp(terminal) == getpgrp()) {
    give_terminal(terminal_ = terminal, group_);
  } else {
    close(terminal);
  }
  pass_on(SIGCONT);
}

}  // namespace rkv::cli
