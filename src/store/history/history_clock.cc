#include "store/history/history_clock.h"

#include <algorithm>

#include "base/duration_text.h"
#include "model/cluster/clock_error.h"

namespace rkv::kv {

HistoryClock::HistoryClock(const Saved& saved, Reading now, std::uint64_t age_max_s)
    : age_max_s_(age_max_s),
      now_(now),
      jumps_(saved.jumps),
      times_(jumps_.widened(saved.last), now.clock_s),
      groups_{{saved.last.last, {std::max(saved.last.earliest_s, now.clock_s), now.steady_s}}} {}

void HistoryClock::forget_before(Position first) {
  for (; !groups_.empty() && groups_.front().last < first; groups_.pop_front()) {
    expired_ = groups_.front().last;
  }
}

HistoryClock::Effects HistoryClock::observe(Position learned, Position changed, Reading now,
                                            bool is_current) {
  Effects effects{false, look_for_jump(now)};
  now_ = now;
  times_.observe(learned, now.clock_s, is_current);
  if (age_max_s_ != 0) age(changed);
  effects.saves_jumps = keep_last_time() || !effects.warning.empty();
  return effects;
}

// Returns the warning. A clock that was set back before the start is only behind the saved times,
// so its distance is not known.
std::string HistoryClock::look_for_jump(Reading now) {
  const std::uint64_t expected_s = now_.clock_s + (now.steady_s - now_.steady_s);
  ClockJumps::Jump jump{times_.learned(), now.clock_s};
  std::string warning;
  if (now.clock_s > expected_s + kClockSkewMaxS) {
    jump.ahead_s = now.clock_s - expected_s;
    warning = "the clock has jumped ahead by " + rough_age(jump.ahead_s) +
              ", so the history loses its changes that much sooner";
  } else if (now.clock_s + kClockSkewMaxS < expected_s) {
    jump.back_s = expected_s - now.clock_s;
    warning = "the clock was set back by " + rough_age(jump.back_s);
  } else if (now.clock_s + kClockSkewMaxS < times_.highest_s()) {
    jump.back_s = ClockJumps::kAnyS;
    warning = "the clock was set back by at least " + rough_age(times_.highest_s() - now.clock_s);
  } else {
    return warning;
  }
  jumps_.add(jump);
  times_.follow(jump);
  if (!groups_.empty()) groups_.back().step = UINT64_MAX;
  return warning + "; the times of earlier revisions are not exact at this replica";
}

void HistoryClock::age(Position changed) {
  for (; !groups_.empty(); groups_.pop_front()) {
    const Reading& ended = groups_.front().ended;
    if (now_.clock_s < ended.clock_s + age_max_s_ && now_.steady_s < ended.steady_s + age_max_s_)
      break;
    expired_ = groups_.front().last;
  }
  if (changed <= (groups_.empty() ? expired_ : groups_.back().last)) return;
  const Group group{changed, now_, now_.steady_s * kAgeSteps / age_max_s_};
  const bool is_full = groups_.size() > kAgeSteps + ClockJumps::kCountMax;
  if (is_full || (!groups_.empty() && groups_.back().step == group.step)) groups_.pop_back();
  groups_.push_back(group);
}

// The files lose the time of the last revision when it expires. One jump keeps its upper bound for
// the next start, and replaces all others. Returns whether the jumps have changed.
bool HistoryClock::keep_last_time() {
  if (age_max_s_ == 0 || !groups_.empty() || kept_time_of_ == times_.learned()) return false;
  const TimeSpan last = jumps_.widened(times_.last());
  if (now_.clock_s - std::min(last.latest_s, now_.clock_s) < age_max_s_) return false;
  kept_time_of_ = last.last;
  jumps_ = {};
  jumps_.add({last.last, last.latest_s, ClockJumps::kAnyS, ClockJumps::kAnyS});
  return true;
}

}  // namespace rkv::kv
