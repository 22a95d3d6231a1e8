#pragma once

#include <csignal>

namespace rkv::posix {

// While the object lives, SIGTERM and SIGINT end the process at once, with exit status 0 and a line
// on standard error. For long work that may be killed at any time, after take_over_signals(). One
// object at a time. Its thread must start no other thread meanwhile.
class ExitOnStop {
 public:
  // `line` ends with a newline, and must outlive the object.
  explicit ExitOnStop(const char* line);
  ~ExitOnStop();
  ExitOnStop(const ExitOnStop&) = delete;
  ExitOnStop& operator=(const ExitOnStop&) = delete;

 private:
  sigset_t earlier_mask_{};
  struct sigaction earlier_term_{};
  struct sigaction earlier_interrupt_{};
};

}  // namespace rkv::posix
