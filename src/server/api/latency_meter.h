#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "base/latency_counts.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/event_loop.h"

namespace rkv::api {

// Measures requests from the start of the turn in which they come to the end of that in which they
// are answered. So it reads the clock once in a turn, and not for each request. For the loop's
// thread.
class LatencyMeter {
 public:
  enum Kind { kRead, kWrite };

  // The loop must outlive the meter.
  explicit LatencyMeter(net::EventLoop& loop)
      : loop_(loop),
        hook_(loop.add_turn_hook(net::EventLoop::TurnPhase::kFlush, [this] { end_turn(); })) {}
  ~LatencyMeter() { loop_.remove_turn_hook(hook_); }
  LatencyMeter(const LatencyMeter&) = delete;
  LatencyMeter& operator=(const LatencyMeter&) = delete;

  // `begun` is the loop's now() at the start of the request. A refusal is quick, and does not
  // count.
  void ended(Kind kind, TimePoint begun, const Status& status) {
    if (!status.ok() && status.code() != StatusCode::kNotFound) return;
    if (ended_.empty() || ended_.back().begun != begun || ended_.back().kind != kind) {
      ended_.push_back({kind, begun, 0});
    }
    ++ended_.back().count;
  }
  const LatencyCounts& of(Kind kind) const { return counts_[kind]; }

 private:
  struct Ended {
    Kind kind = kRead;
    TimePoint begun;
    std::uint64_t count = 0;
  };

  void end_turn() {
    if (ended_.empty()) return;
    const TimePoint now = net::EventLoop::read_clock();
    for (const Ended& each : ended_) counts_[each.kind].add(now - each.begun, each.count);
    ended_.clear();
  }

  net::EventLoop& loop_;
  const net::EventLoop::HookId hook_;
  std::vector<Ended> ended_;  // in this turn
  std::array<LatencyCounts, 2> counts_;
};

}  // namespace rkv::api
