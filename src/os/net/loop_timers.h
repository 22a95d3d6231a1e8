#pragma once

#include <functional>
#include <utility>

#include "base/env/timers.h"
#include "os/net/event_loop.h"

namespace rkv::net {

// The timers of an event loop, which must outlive the object.
class LoopTimers final : public env::Timers {
 public:
  explicit LoopTimers(EventLoop& loop) : loop_(loop) {}

  TimePoint now() const override { return EventLoop::read_clock(); }
  Id after(Duration delay, std::function<void()> task) override {
    return loop_.add_timer(now() + delay, std::move(task));
  }
  void cancel(Id timer) override { loop_.cancel_timer(timer); }

 private:
  EventLoop& loop_;
};

}  // namespace rkv::net
