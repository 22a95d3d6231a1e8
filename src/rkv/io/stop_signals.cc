#include "rkv/io/stop_signals.h"

#include <array>
#include <csignal>
#include <cstddef>

namespace rkv::cli {
namespace {

constexpr std::array kSignals = {SIGINT, SIGTERM, SIGHUP};

std::array<struct sigaction, kSignals.size()> actions_before;
volatile std::sig_atomic_t last_signal = 0;
volatile std::sig_atomic_t signal_count = 0;

extern "C" void count_signal(int signal) {
  last_signal = signal;
  signal_count = signal_count + 1;
}

}  // namespace

StopSignals::StopSignals() {
  last_signal = 0;
  signal_count = 0;
  struct sigaction action{};
  action.sa_handler = count_signal;
  for (std::size_t i = 0; i < kSignals.size(); ++i) {
    sigaction(kSignals[i], nullptr, &actions_before[i]);
    // An ignored signal, as under nohup, stays ignored.
    if (actions_before[i].sa_handler != SIG_IGN) sigaction(kSignals[i], &action, nullptr);
  }
}

StopSignals::~StopSignals() {
  for (std::size_t i = 0; i < kSignals.size(); ++i) {
    sigaction(kSignals[i], &actions_before[i], nullptr);
  }
}

int StopSignals::count() { return signal_count; }

Status StopSignals::check() {
  return signal_count == 0 ? Status() : Status::unavailable("a signal has stopped it");
}

void StopSignals::raise_last() {
  if (last_signal != 0) std::raise(last_signal);
}

}  // namespace rkv::cli
