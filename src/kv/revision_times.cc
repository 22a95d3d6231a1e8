#include "kv/revision_times.h"

#include <algorithm>
#include <utility>

namespace rkv::kv {

RevisionTimes::RevisionTimes(const TimeSpan& saved)
    : learned_(saved.last),
      current_at_s_(saved.earliest_s),
      highest_s_(saved.latest_s == TimeSpan::kUnknown ? saved.earliest_s : saved.latest_s) {}

void RevisionTimes::observe(Position learned, std::uint64_t now_s, bool is_current) {
  if (now_s + kBehindMaxS < highest_s_) highest_s_ = current_at_s_ = 0;
  const bool is_clock_behind = now_s < highest_s_;
  highest_s_ = std::max(highest_s_, now_s);
  const bool is_sure = is_current && !is_clock_behind;
  const bool is_exact = std::exchange(was_current_, is_sure) && is_sure;
  const TimeSpan span{learned_ + 1, learned, is_exact ? now_s : current_at_s_,
                      is_clock_behind ? TimeSpan::kUnknown : now_s};
  if (is_sure) current_at_s_ = now_s;
  if (learned <= learned_) return;
  learned_ = learned;
  const bool is_new = spans_.empty() || spans_.back().earliest_s != span.earliest_s ||
                      spans_.back().latest_s != span.latest_s;
  if (is_new && spans_.size() < kSpansMax) return spans_.push_back(span);
  spans_.back().last = learned;
  spans_.back().latest_s = span.latest_s;
}

TimeSpans RevisionTimes::take(Position last) {
  TimeSpans taken(spans_.begin(), std::ranges::upper_bound(spans_, last, {}, &TimeSpan::first));
  if (taken.empty()) return taken;
  taken.back().last = std::min(taken.back().last, last);
  std::erase_if(spans_, [last](const TimeSpan& each) { return each.last <= last; });
  if (!spans_.empty()) spans_.front().first = last + 1;
  return taken;
}

}  // namespace rkv::kv
