#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>

#include "base/status.h"
#include "base/time.h"
#include "rkv/coordination/child.h"

namespace rkv::cli {

// A command in a process group of its own, which cannot outlive a deadline. A guard process in that
// group kills it when the deadline passes or rkv ends. So this holds even if rkv is stopped or
// killed. Only a process that leaves the group escapes. For the main thread.
class GuardedGroup {
 public:
  // `deadline`: by EventLoop::read_clock(). Fails as start_child() does.
  static Result<std::unique_ptr<GuardedGroup>> start(ChildCommand command, TimePoint deadline);
  // Kills what is left of the group, and waits for the command.
  ~GuardedGroup();
  GuardedGroup(const GuardedGroup&) = delete;
  GuardedGroup& operator=(const GuardedGroup&) = delete;

  void set_deadline(TimePoint deadline);
  void signal(int number) const;
  // The status of waitpid() once the command has ended. Does not wait. Hands the terminal to a
  // command that has stopped to get it, and stops rkv too after Ctrl-Z.
  std::optional<int> poll();

 private:
  GuardedGroup(pid_t command, TimePoint deadline) : command_(command), deadline_(deadline) {}
  void follow_stop(int number);
  void take_terminal();

  const pid_t command_;  // also the number of the group
  TimePoint deadline_;
  pid_t guard_ = -1;
  int deadlines_ = -1;  // a socket to the guard
  int terminal_ = -1;   // open while the group has it
  std::optional<int> status_;
};

}  // namespace rkv::cli
