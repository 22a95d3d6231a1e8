#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace rkv::cli {

// A packet between rkv and the guard of its job.
struct GuardMessage {
  enum class Kind : std::int64_t {
    // To the guard:
    kDeadline,       // value: ns by EventLoop::read_clock(). The job is killed then
    kVariable,       // the packet goes on with NAME=VALUE for the command
    kStart,          // once, after the first deadline
    kSignalCommand,  // value: a signal for the command's group; after its end, for the whole job
    kSignalAll,      // value: a signal for the whole job. SIGKILL is repeated until it has ended
    // From the guard:
    kStarted,  // value: the pid of the command, which is also its process group
    kStopped,  // value: the signal. No further one comes before the next packet to the guard
    kEnded,    // value: the command's status of waitpid()
    kLate,     // the deadline has passed before the job has ended
  };
  Kind kind = Kind::kDeadline;
  std::int64_t value = 0;
};

// Turns a process that was forked without threads into the guard. The guard is the parent of the
// command, and adopts its orphans. It kills the job when the other end of `socket` (SOCK_SEQPACKET)
// is closed. It exits with 0 when no process of the job is left. It has its own name and process
// group, and blocks all signals, so what stops or kills rkv does not reach it. If the command
// cannot be run, the guard says why, and reports the exit status 126 or 127.
[[noreturn]] void become_guard(std::vector<std::string> words, int socket);

}  // namespace rkv::cli
