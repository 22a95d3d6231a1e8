#include "model/kv/revision_times.h"

#include <algorithm>
#include <utility>

namespace rkv::kv {

void ClockJumps::add(const Jump& jump) {
  if (jumps_.size() == kCountMax) {
    jumps_[1].back_s = std::min(jumps_[0].back_s + jumps_[1].back_s, kAnyS);
    jumps_[1].ahead_s = std::min(jumps_[0].ahead_s + jumps_[1].ahead_s, kAnyS);
    jumps_.erase(jumps_.begin());
  }
  jumps_.push_back(jump);
}

TimeSpan ClockJumps::widened(TimeSpan span) const {
  for (const Jump& jump : jumps_) {
    if (span.first <= jump.last) span.earliest_s -= std::min(span.earliest_s, jump.back_s);
    if (span.last > jump.last) continue;
    span.latest_s = std::min(std::min(span.latest_s, jump.to_s) + jump.ahead_s, jump.to_s);
    span.earliest_s = std::min(span.earliest_s, span.latest_s);
  }
  return span;
}

bool TimeFinder::add(TimeSpan span) {
  span = query_.jumps.widened(span);
  span.last = std::min(span.last, last_);
  if (span.last < query_.from || span.last < span.first) return span.last < last_;
  if (!spans_.empty()) {
    const TimeSpan before = spans_.back();
    if (span.last <= before.last) return true;
    if (span.first > before.last + 1) span.earliest_s = before.earliest_s;
    span.first = before.last + 1;
    if (span.earliest_s == before.earliest_s && span.latest_s == before.latest_s) {
      span.first = before.first;
      spans_.pop_back();
    }
  }
  if (query_.around_s != 0 && span.latest_s <= query_.around_s) spans_.clear();
  spans_.push_back(span);
  return spans_.size() < TimePage::kSpansMax && span.last < last_;
}

RevisionTimes::RevisionTimes(const TimeSpan& saved, std::uint64_t now_s)
    : learned_(saved.last),
      current_at_s_(saved.earliest_s),
      highest_s_(saved.latest_s == TimeSpan::kUnknown ? saved.earliest_s : saved.latest_s),
      taken_{{0, saved.last, 0, saved.latest_s == TimeSpan::kUnknown ? now_s : saved.latest_s}} {}

void RevisionTimes::observe(Position learned, std::uint64_t now_s, bool is_current) {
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

void RevisionTimes::follow(const ClockJumps::Jump& jump) {
  highest_s_ = jump.to_s;
  current_at_s_ -= std::min(current_at_s_, jump.back_s);
}

TimeSpans RevisionTimes::take(Position last) {
  TimeSpans taken(spans_.begin(), std::ranges::upper_bound(spans_, last, {}, &TimeSpan::first));
  if (taken.empty()) return taken;
  taken.back().last = std::min(taken.back().last, last);
  std::erase_if(spans_, [last](const TimeSpan& each) { return each.last <= last; });
  if (!spans_.empty()) spans_.front().first = last + 1;
  taken_.insert(taken_.end(), taken.begin(), taken.end());
  while (taken_.size() > kSpansMax) taken_.pop_front();
  taken_.front().first = taken_.front().earliest_s = 0;
  return taken;
}

// The revisions of the present turn are not observed yet.
TimeSpans RevisionTimes::find(const TimeQuery& query, Position last, std::uint64_t now_s) const {
  TimeFinder finder(query, last);
  const auto add = [&finder](const TimeSpan& span) { return finder.add(span); };
  if (std::ranges::all_of(taken_, add) && std::ranges::all_of(spans_, add)) {
    add({learned_ + 1, last, current_at_s_, std::max(now_s, highest_s_)});
  }
  return finder.finish();
}

}  // namespace rkv::kv
