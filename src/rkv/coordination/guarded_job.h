#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "rkv/coordination/job_guard.h"
#include "rkv/coordination/processes.h"

namespace rkv::cli {

// A job is a command with all its descendants, whatever their process group, session or parent. It
// cannot outlive a deadline or rkv, even if rkv is stopped or killed: a guard process sees to that
// (job_guard.h). If the guard is killed, rkv kills the job. For the main thread.
class GuardedJob {
 public:
  struct State {
    std::optional<int> status;  // of waitpid(), once the command has ended
    bool had_terminal = false;  // the command had the terminal when it ended
    bool is_late = false;       // the deadline has passed, and the job gets SIGKILL
    bool is_unguarded = false;  // the guard has died, and the job gets SIGKILL
    bool has_ended = false;     // no process is left. Then `status` or one of these two is set
  };

  // Forks the guard, so rkv must have no other thread yet. The command does not begin.
  static Result<std::unique_ptr<GuardedJob>> prepare(std::vector<std::string> words);
  // Has the guard kill what is left of the job, and waits for it.
  ~GuardedJob();
  GuardedJob(const GuardedJob&) = delete;
  GuardedJob& operator=(const GuardedJob&) = delete;

  // Starts the command in a process group of its own. `variables`: NAME=VALUE each, no longer than
  // a key and a name. `deadline`: by EventLoop::read_clock().
  void start(const std::vector<std::string>& variables, TimePoint deadline);
  void set_deadline(TimePoint deadline);
  // Signals the command's process group. Once the command has ended, it signals the whole job.
  void pass_on(int number) const;
  void signal_all(int number) const;
  // Does not wait. Hands the terminal to a command that has stopped to get it, and stops rkv too
  // after Ctrl-Z. The end of the job raises SIGCHLD, other changes do not.
  State poll();

 private:
  GuardedJob(pid_t guard, int socket) : guard_(guard), socket_(socket), birth_(birth_of(guard)) {}
  bool tell(GuardMessage::Kind kind, std::int64_t value, std::string_view text = {}) const;
  void look_at_guard();
  void take_messages();
  void follow_stop(int number);
  void take_terminal();

  pid_t guard_;  // -1: reaped
  const int socket_;
  const Birth birth_;  // of the guard
  pid_t group_ = 0;    // of the command
  TimePoint deadline_;
  int terminal_ = -1;  // open while the command has it
  State state_;
};

}  // namespace rkv::cli
