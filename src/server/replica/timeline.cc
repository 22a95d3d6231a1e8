#include "server/replica/timeline.h"

#include <algorithm>

namespace rkv::replica {

void Timeline::add(Position position, std::int64_t time) {
  if (!moments_.empty() && position <= moments_.back().position) return;
  if (moments_.size() == kMomentsMax) {
    // Without a moment, the next one answers for its positions. That error counts by their age.
    const auto error = [&](std::size_t i) {
      return static_cast<double>(moments_[i + 1].time - moments_[i - 1].time) /
             static_cast<double>(time - moments_[i - 1].time + 1);
    };
    std::size_t best = 1;
    for (std::size_t i = 2; i + 1 < moments_.size(); ++i) {
      if (error(i) < error(best)) best = i;
    }
    moments_.erase(moments_.begin() + static_cast<std::ptrdiff_t>(best));
  }
  moments_.push_back({position, time});
}

std::int64_t Timeline::time_of(Position position, std::int64_t otherwise) const {
  const auto found = std::ranges::lower_bound(moments_, position, {}, &Moment::position);
  return found == moments_.end() ? otherwise : found->time;
}

}  // namespace rkv::replica
