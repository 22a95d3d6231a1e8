#pragma once

#include <functional>
#include <utility>

#include "base/env/timers.h"
#include "base/time.h"

namespace rkv::env {

// One timer, which is canceled with the object. `timers` must outlive it.
class Timer {
 public:
  explicit Timer(Timers& timers) : timers_(timers) {}
  ~Timer() { stop(); }
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Does nothing if the timer is running. The task may start it again, or destroy it.
  void start(Duration delay, std::function<void()> task) {
    if (is_running()) return;
    id_ = timers_.after(delay, [this, task = std::move(task)] {
      id_ = 0;
      task();
    });
  }
  void stop() { timers_.cancel(std::exchange(id_, 0)); }
  bool is_running() const { return id_ != 0; }

 private:
  Timers& timers_;
  Timers::Id id_ = 0;
};

}  // namespace rkv::env
