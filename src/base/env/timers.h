#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

#include "base/time.h"

namespace rkv::env {

// The time and the timers of one thread: those of an event loop, or of the simulator.
class Timers {
 public:
  using Id = std::uint64_t;  // 0: none
  virtual ~Timers() = default;

  virtual TimePoint now() const = 0;
  // Runs the task in a later turn, when the delay is over.
  virtual Id after(Duration delay, std::function<void()> task) = 0;
  Id at(TimePoint when, std::function<void()> task) {
    return after(std::max(when - now(), Duration()), std::move(task));
  }
  // Does nothing for 0, and for a task that has run.
  virtual void cancel(Id timer) = 0;
};

}  // namespace rkv::env
