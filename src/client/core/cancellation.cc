#include "client/core/cancellation.h"

#include <unistd.h>

#include <thread>

namespace rkv::client {

// A round is repeated only if a wait has begun or ended meanwhile.
void Cancellation::request() noexcept {
  while (!is_requested() && !change(Phase::kIdle, Phase::kRequested)) {
    if (!change(Phase::kWaiting, Phase::kWaking)) continue;
    // A child of fork() may have given the loop's descriptor to another file.
    if (process_ == getpid()) loop_->stop();
    phase_ = Phase::kRequested;
    return;
  }
}

bool Cancellation::is_requested() const {
  const Phase phase = phase_;
  return phase == Phase::kWaking || phase == Phase::kRequested;
}

bool Cancellation::take() { return change(Phase::kRequested, Phase::kIdle); }

void Cancellation::run_until(net::EventLoop& loop, const std::function<bool()>& done) {
  loop_ = &loop;
  process_ = getpid();
  if (!change(Phase::kIdle, Phase::kWaiting)) return;
  try {
    loop.run_until([&] { return done() || is_requested(); }, kNever);
  } catch (...) {
    end_wait();
    throw;
  }
  end_wait();
}

// kWaking lasts for one write to a descriptor.
void Cancellation::end_wait() {
  if (change(Phase::kWaiting, Phase::kIdle)) return;
  while (phase_ == Phase::kWaking) std::this_thread::yield();
}

}  // namespace rkv::client
