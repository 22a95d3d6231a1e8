#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "base/ids.h"
#include "model/kv/revision_times.h"

namespace rkv::kv {

// Gives the revisions of a history their times, notices jumps of the clock, and decides which
// changes are too old. It reads no clock itself. For one thread.
class HistoryClock {
 public:
  // Changes expire in groups, so one may outlive the limit by this part of it.
  static constexpr std::uint64_t kAgeSteps = 16;

  struct Reading {
    std::uint64_t clock_s = 0;   // since 1970
    std::uint64_t steady_s = 0;  // of a clock that nobody sets
  };
  // What the disk has at a start.
  struct Saved {
    TimeSpan last;  // of the last revision; it may have no bounds
    ClockJumps jumps = {};
  };
  struct Effects {
    bool saves_jumps = false;  // jumps() has changed
    std::string warning;       // for the log; mostly empty
  };

  HistoryClock() = default;
  // `age_max_s` 0: no change expires. The saved changes count as new, since their files have
  // their own times.
  HistoryClock(const Saved& saved, Reading now, std::uint64_t age_max_s);

  // The history begins at this position.
  void forget_before(Position first);
  // See RevisionTimes::observe(). `changed`: the last revision that has changed a key.
  [[nodiscard]] Effects observe(Position learned, Position changed, Reading now, bool is_current);

  const Reading& now() const { return now_; }  // the latest reading
  RevisionTimes& times() { return times_; }    // a query needs jumps()
  const ClockJumps& jumps() const { return jumps_; }
  // The changes up to here are too old, by either clock. Later revisions without a change stay, so
  // that a watcher keeps its place.
  Position expired() const { return expired_; }

 private:
  // Some consecutive changes.
  struct Group {
    Position last = 0;
    Reading ended;
    std::uint64_t step = UINT64_MAX;  // of the steady clock
  };

  std::string look_for_jump(Reading now);
  void age(Position changed);
  bool keep_last_time();

  std::uint64_t age_max_s_ = 0;
  Reading now_;
  ClockJumps jumps_;
  RevisionTimes times_{{}};
  std::deque<Group> groups_;  // the oldest first; a step or a jump ends one
  Position expired_ = 0;
  Position kept_time_of_ = 0;
};

}  // namespace rkv::kv
