#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "base/recent.h"
#include "os/net/event_loop.h"

namespace rkv::daemon {

// A logger that also keeps the latest events. It outlives a restart within the process.
class EventLog final : public Logger {
 public:
  // `lines` must outlive the object.
  EventLog(Logger& lines, LogLevel level) : Logger(level), lines_(lines) {}

  void write(LogLevel level, std::string_view line) override { lines_.write(level, line); }
  void note(Tone tone, std::string_view text) override;
  std::vector<Happening> happenings() const override;

 private:
  struct Kept {
    TimePoint at;
    Happening happening;
  };

  Logger& lines_;
  mutable std::mutex mutex_;
  std::deque<Kept> kept_;  // under mutex_
};

// Notes an event when the counters of a server show that a limit is met. For the loop's thread.
class LimitWatch {
 public:
  // All three must outlive the object.
  LimitWatch(const Metrics& metrics, net::EventLoop& loop, Logger& logger)
      : metrics_(metrics), loop_(loop), logger_(logger) {
    look();
  }
  ~LimitWatch() { loop_.cancel_timer(timer_); }
  LimitWatch(const LimitWatch&) = delete;
  LimitWatch& operator=(const LimitWatch&) = delete;

 private:
  struct Seen {
    std::uint64_t count = 0;
    bool was_met = false;
  };
  void look();

  const Metrics& metrics_;
  net::EventLoop& loop_;
  Logger& logger_;
  std::map<std::string_view, Seen> seen_;
  net::EventLoop::TimerId timer_ = 0;
};

}  // namespace rkv::daemon
