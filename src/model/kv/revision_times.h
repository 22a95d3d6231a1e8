#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/xdr.h"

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

// The jumps of a replica's clock. Either side of a jump may have been wrong, so a jump widens the
// bounds of all earlier revisions.
class ClockJumps {
 public:
  static constexpr std::size_t kCountMax = 32;  // beyond it, the two oldest count as one
  static constexpr std::uint64_t kAnyS = std::uint64_t{1} << 40;  // a distance that is not known
  struct Jump {
    Position last = 0;       // the last revision before it
    std::uint64_t to_s = 0;  // the clock after it
    std::uint64_t back_s = 0;
    std::uint64_t ahead_s = 0;

    bool operator==(const Jump&) const = default;
    static void fields(auto& io, auto& it) { io(it.last, it.to_s, it.back_s, it.ahead_s); }
  };

  void add(const Jump& jump);
  // Takes a span as it was noted.
  TimeSpan widened(TimeSpan span) const;

  bool operator==(const ClockJumps&) const = default;
  static void fields(auto& io, auto& it) { io(xdr::list(it.jumps_, kCountMax)); }

 private:
  std::vector<Jump> jumps_;  // the oldest first
};

// Asks for the times of revisions; kv_times_args in kv.x.
struct TimeQuery {
  static constexpr Position kNoSpans = UINT64_MAX;  // as `from`

  Position from = 0;
  std::uint64_t around_s = 0;
  ClockJumps jumps = {};  // only the store sets them
};

// Its answer; kv_times_ok in kv.x.
struct TimePage {
  static constexpr std::size_t kSpansMax = 256;

  TimeSpans spans;
  Position oldest = 0;
  Position position = 0;
  std::uint64_t clock_s = 0;
  std::optional<std::uint64_t> room_bytes = {};  // a client has it only if it has asked
};

// Makes the spans of a TimePage from those of a history, which may overlap or have gaps.
class TimeFinder {
 public:
  // It leaves out the revisions above `last`.
  TimeFinder(TimeQuery query, Position last) : query_(std::move(query)), last_(last) {}

  // Takes the next span. False: it needs no more.
  bool add(TimeSpan span);
  TimeSpans finish() { return std::move(spans_); }

 private:
  const TimeQuery query_;
  const Position last_;
  TimeSpans spans_;
};

// The times of the latest revisions. A revision gets the second in which the replica learns of it,
// if the replica is current both then and just before. Else it was written at some time since the
// replica was last current.
class RevisionTimes {
 public:
  static constexpr std::size_t kSpansMax = 4096;  // beyond it, the last span gets wider bounds

  // `saved`: the last span of the history on disk, or one with only `last`.
  explicit RevisionTimes(const TimeSpan& saved, std::uint64_t now_s = TimeSpan::kUnknown);

  // The replica has learned all revisions up to `learned`. `is_current`: it would know of any later
  // one.
  void observe(Position learned, std::uint64_t now_s, bool is_current);
  // The clock has jumped, and is believed from now on.
  void follow(const ClockJumps::Jump& jump);
  Position learned() const { return learned_; }
  // The highest time that the clock has shown since its last jump.
  std::uint64_t highest_s() const { return highest_s_; }
  // The span that ends at learned().
  const TimeSpan& last() const { return spans_.empty() ? taken_.back() : spans_.back(); }
  // Hands over the spans up to a position, for a save.
  TimeSpans take(Position last);
  // Answers from memory, up to `last`. All older revisions share one span, which begins at 0.
  TimeSpans find(const TimeQuery& query, Position last, std::uint64_t now_s) const;

 private:
  Position learned_;
  std::uint64_t current_at_s_;
  std::uint64_t highest_s_;
  bool was_current_ = false;
  std::deque<TimeSpan> taken_;  // the latest kSpansMax
  TimeSpans spans_;
};

}  // namespace rkv::kv
