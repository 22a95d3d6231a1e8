#pragma once

#include <csignal>

#include "base/time.h"

namespace rkv::cli {

// Blocks the signals that rkv passes on to a command, and SIGCHLD.
// Ignored signals stay ignored. For the main thread; other threads must block these signals too.
class PassedSignals {
 public:
  struct Taken {
    int number = 0;         // 0: none, or SIGCHLD
    bool is_typed = false;  // the terminal has sent it to rkv's whole process group
  };

  PassedSignals();

  // Waits for the next signal. `wait` is below a second.
  Taken take(Duration wait) const;
  // Restores the earlier mask. A signal that was not taken then has its usual effect.
  void unblock() const;

 private:
  sigset_t set_{};
  sigset_t before_{};
};

// Whether a key of the terminal sends this signal to end a program.
constexpr bool is_keyboard_signal(int number) { return number == SIGINT || number == SIGQUIT; }

// Ends rkv by a signal, without a core file, so that its caller sees why. Returns if the signal is
// ignored.
void die_by(int number);

}  // namespace rkv::cli
