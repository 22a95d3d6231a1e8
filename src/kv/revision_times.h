#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.h"

namespace rkv::kv {

// When some consecutive revisions were written, in seconds since 1970 by a replica's own clock. The
// time is exact if both bounds are equal.
struct TimeSpan {
  static constexpr std::uint64_t kUnknown = UINT64_MAX;

  Position first = 0;
  Position last = 0;
  std::uint64_t earliest_s = 0;
  std::uint64_t latest_s = kUnknown;  // then the upper bound of any later revision holds

  bool operator==(const TimeSpan&) const = default;
  static void fields(auto& io, auto& it) { io(it.first, it.last, it.earliest_s, it.latest_s); }
};
using TimeSpans = std::vector<TimeSpan>;

// The times of the revisions that are not saved yet. A revision gets the second in which the
// replica learns of it, if the replica is current both then and just before. Else it was written at
// some time since the replica was last current.
class RevisionTimes {
 public:
  static constexpr std::size_t kSpansMax = 4096;  // beyond it, the last span gets wider bounds
  // A clock that goes back by more than this was wrong before, and is believed from then on.
  static constexpr std::uint64_t kBehindMaxS = std::uint64_t{24} * 3600;

  // `saved`: the last span of the history on disk, or one with only `last`.
  explicit RevisionTimes(const TimeSpan& saved);

  // The replica has learned all revisions up to `learned`. `is_current`: it would know of any later
  // one.
  void observe(Position learned, std::uint64_t now_s, bool is_current);
  // Hands over the spans up to a position, for a save.
  TimeSpans take(Position last);

 private:
  Position learned_;
  std::uint64_t current_at_s_;
  std::uint64_t highest_s_;  // that the clock has shown
  bool was_current_ = false;
  TimeSpans spans_;
};

}  // namespace rkv::kv
