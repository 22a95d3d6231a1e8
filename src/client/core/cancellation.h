#pragma once

#include <sys/types.h>

#include <atomic>
#include <functional>

#include "os/net/event_loop.h"

namespace rkv::client {

// A request to stop waiting. Any thread or signal handler may make it, and it stays until the
// waiting thread takes it. It needs no descriptor, because it wakes the loop that waits.
class Cancellation {
 public:
  // Async-signal-safe. Does nothing if a request is there already.
  void request() noexcept;

  // The rest is for one thread at a time.
  bool is_requested() const;
  // Removes the request. False: there was none.
  bool take();
  // Runs `loop` until `done` returns true, or there is a request. The loop's next run() may return
  // at once.
  void run_until(net::EventLoop& loop, const std::function<bool()>& done);

 private:
  // kWaking: request() uses the loop, so run_until() may not return yet.
  enum class Phase { kIdle, kWaiting, kWaking, kRequested };
  static_assert(std::atomic<Phase>::is_always_lock_free);

  bool change(Phase from, Phase to) { return phase_.compare_exchange_strong(from, to); }
  void end_wait();

  std::atomic<Phase> phase_{Phase::kIdle};
  // Set before kWaiting, and read only in kWaking.
  net::EventLoop* loop_ = nullptr;
  pid_t process_ = 0;
};

}  // namespace rkv::client
