#include "rkv/coordination/job_guard.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "base/time.h"
#include "os/net/event_loop.h"
#include "rkv/coordination/child.h"
#include "rkv/coordination/processes.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

// A search for "rkv" or "lock" must not find it.
constexpr std::string_view kGuardName = "job-guard";
constexpr std::size_t kGuardPacketSizeMax = 2 * kKeySizeMax;
// SIGKILL is repeated after this time, and whenever a child has ended.
constexpr int kKillAgainMs = 100;
// A job that makes orphans all the time must not keep the guard from its deadline.
constexpr int kReapsPerRoundMax = 256;
// As in shells.
constexpr int kCannotRun = 126;
constexpr int kNoSuchProgram = 127;

class JobGuard {
 public:
  JobGuard(std::vector<std::string> words, int socket, int timer, int children)
      : socket_(socket), timer_(timer), children_(children) {
    command_.words = std::move(words);
    command_.has_own_group = true;
  }

  // Returns when the job has ended, or will never begin.
  void run() {
    while (true) {
      take_messages();
      if ((has_begun_ || is_killing_) && !reap()) return;
      if (has_begun_ && !is_killing_ && is_late()) {
        is_killing_ = true;
        tell(Kind::kLate);
      }
      if (is_killing_) signal_all(SIGKILL);
      wait();
    }
  }

 private:
  using Kind = GuardMessage::Kind;

  bool is_late() const { return net::EventLoop::read_clock() >= deadline_; }

  // Few packets are ever unread, so there is room.
  void tell(Kind kind, std::int64_t value = 0) const {
    const GuardMessage message{kind, value};
    send(socket_, &message, sizeof message, MSG_NOSIGNAL | MSG_DONTWAIT);
  }

  // The timer also counts a suspension of the machine.
  void wait() const {
    constexpr std::int64_t kSecond = 1'000'000'000;
    const itimerspec when{{}, {deadline_.ns / kSecond, deadline_.ns % kSecond}};
    timerfd_settime(timer_, TFD_TIMER_ABSTIME, &when, nullptr);
    std::array<pollfd, 3> waits = {{{children_, POLLIN, 0},
                                    {is_killing_ ? -1 : socket_, POLLIN, 0},
                                    {is_killing_ || !has_begun_ ? -1 : timer_, POLLIN, 0}}};
    ::poll(waits.data(), waits.size(), is_killing_ ? kKillAgainMs : -1);
    signalfd_siginfo taken{};
    while (read(children_, &taken, sizeof taken) < 0 && errno == EINTR) {
    }
  }

  void take_messages() {
    std::array<char, kGuardPacketSizeMax> packet{};
    GuardMessage message;
    while (!is_killing_) {
      const ssize_t size = recv(socket_, packet.data(), packet.size(), MSG_DONTWAIT);
      if (size < 0 && errno == EAGAIN) return;
      is_killing_ = std::cmp_less(size, sizeof message);  // rkv has ended
      if (is_killing_) return;
      std::memcpy(&message, packet.data(), sizeof message);
      is_stop_unanswered_ = false;
      obey(message, {packet.data() + sizeof message, packet.data() + size});
    }
  }

  void obey(const GuardMessage& message, std::string_view text) {
    const int number = static_cast<int>(message.value);
    if (message.kind == Kind::kDeadline) {
      deadline_.ns = message.value;
    } else if (message.kind == Kind::kVariable) {
      const std::size_t equals = text.find('=');
      command_.variables.emplace_back(text.substr(0, equals), text.substr(equals + 1));
    } else if (message.kind == Kind::kStart) {
      start();
    } else if (message.kind == Kind::kSignalCommand && is_command_running_) {
      if (!signal_group(number)) kill(group_, number);
    } else if (number == SIGKILL) {
      is_killing_ = true;
    } else {
      signal_all(number);
    }
  }

  void start() {
    has_begun_ = true;
    if (is_late()) {
      tell(Kind::kLate);
      return;
    }
    const Result<pid_t> child = start_child(command_);
    if (child.ok()) {
      group_ = child.value();
      is_command_running_ = true;
      tell(Kind::kStarted, group_);
      return;
    }
    write_error("lock: " + child.status().reason());
    const bool is_missing = child.status().code() == StatusCode::kNotFound;
    tell(Kind::kEnded, W_EXITCODE(is_missing ? kNoSuchProgram : kCannotRun, 0));
  }

  // False: no child is left, and so no descendant.
  bool reap() {
    for (int count = 0; count < kReapsPerRoundMax; ++count) {
      siginfo_t child{};
      if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0) return false;
      if (child.si_pid == 0) {
        look_for_stop();
        return true;
      }
      // A process that forks and exits again and again outruns a search, but not a signal to its
      // group. The zombie keeps that number in use. Another session has only processes of the job.
      const pid_t group = is_killing_ ? getpgid(child.si_pid) : 0;
      if (group > 1 && getsid(child.si_pid) != getsid(0)) kill(-group, SIGKILL);
      int status = 0;
      waitpid(child.si_pid, &status, __WALL);
      if (child.si_pid == group_ && std::exchange(is_command_running_, false))
        tell(Kind::kEnded, status);
    }
    std::raise(SIGCHLD);  // the next round follows at once
    return true;
  }

  void look_for_stop() {
    if (!is_command_running_ || is_stop_unanswered_) return;
    siginfo_t child{};
    waitid(P_PID, static_cast<id_t>(group_), &child, WSTOPPED | WNOHANG);
    if (child.si_pid == 0 || child.si_status == SIGSTOP) return;
    is_stop_unanswered_ = true;
    tell(Kind::kStopped, child.si_status);
  }

  // False: no child is in the command's group, so its number may have been reused.
  bool signal_group(int number) const {
    siginfo_t child{};
    if (group_ == 0 ||
        waitid(P_PGID, static_cast<id_t>(group_), &child, WEXITED | WNOHANG | WNOWAIT) != 0) {
      return false;
    }
    kill(-group_, number);
    return true;
  }

  // Each process gets the signal once.
  void signal_all(int number) const {
    const bool has_group = signal_group(number);
    signal_descendants(number, birth_, has_group ? group_ : 0);
  }

  const int socket_;
  const int timer_;
  const int children_;  // a signalfd for SIGCHLD
  const Birth birth_ = birth_of(getpid());
  ChildCommand command_;
  TimePoint deadline_;
  pid_t group_ = 0;  // also the pid of the command
  bool has_begun_ = false;
  bool is_command_running_ = false;  // it is not reaped
  bool is_stop_unanswered_ = false;
  bool is_killing_ = false;
};

}  // namespace

void become_guard(std::vector<std::string> words, int socket) {
  sigset_t signals;
  sigfillset(&signals);
  sigprocmask(SIG_SETMASK, &signals, nullptr);
  setpgid(0, 0);
  rename_process(kGuardName);
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  const int timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC);
  const int children = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
  if (timer < 0 || children < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) {
    write_error(std::string("lock: cannot guard the command: ") + std::strerror(errno));
    _exit(1);
  }
  JobGuard(std::move(words), socket, timer, children).run();
  _exit(0);
}

}  // namespace rkv::cli
