#include "rkv/coordination/passed_signals.h"

#include <sys/prctl.h>

#include <initializer_list>

namespace rkv::cli {

PassedSignals::PassedSignals() {
  sigemptyset(&set_);
  sigaddset(&set_, SIGCHLD);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2}) {
    struct sigaction action{};
    sigaction(number, nullptr, &action);
    if (action.sa_handler != SIG_IGN) sigaddset(&set_, number);
  }
  pthread_sigmask(SIG_BLOCK, &set_, &before_);
}

void PassedSignals::unblock() const { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

PassedSignals::Taken PassedSignals::take(Duration wait) const {
  const timespec time{0, wait.ns};
  siginfo_t info{};
  const int number = sigtimedwait(&set_, &info, &time);
  if (number < 0 || number == SIGCHLD) return {};
  return {number, is_keyboard_signal(number) && info.si_code == SI_KERNEL};
}

void die_by(int number) {
  prctl(PR_SET_DUMPABLE, 0);
  sigset_t one;
  sigemptyset(&one);
  sigaddset(&one, number);
  pthread_sigmask(SIG_UNBLOCK, &one, nullptr);
  std::raise(number);
}

}  // namespace rkv::cli
