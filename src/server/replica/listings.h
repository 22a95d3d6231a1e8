#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "base/ids.h"
#include "base/time.h"
#include "store/cache/store.h"

namespace rkv::replica {

// The positions at which listings of several pages continue. Each is pinned in the store while a
// caller holds it, which it does by asking for more pages. A caller can give up only its own hold.
// The store may drop a pin without notice; then the position ends like one for which no client asks
// any more. For one thread.
class Listings {
 public:
  struct Limits {
    std::size_t positions_max = 16;   // of one caller; with more, its hold that ends first ends now
    Duration idle_max = seconds(60);  // between two pages
    Duration repeat_max = seconds(5);  // after the last page: a client that lost it may ask again
    // Of all callers. With more, a hold ends whose last page was sent, or else one of the caller
    // that has the most. If no caller has more than one, the new hold is not taken.
    std::size_t holds_max = 256;
  };

  // `store` must outlive the object.
  Listings(kv::Store& store, const Limits& limits) : store_(store), limits_(limits) {}

  // Names a listing at its position. The upper bits name the caller, and must not come from a
  // client. The lower ones count that caller's listings there, from 1, and may be any. All listings
  // after the first kNumberedMax have the count 0: they are not told apart, and end only when the
  // caller asks for no page in time.
  using Number = std::uint32_t;
  static constexpr Number kNumberedMax = 63;
  // The number with the caller that this hash stands for.
  static constexpr Number with_caller(Number number, std::uint64_t hash) {
    return (static_cast<Number>(hash) & ~kNumberedMax) | (number & kNumberedMax);
  }

  // A listing has begun at a position that was pinned for it. Only the caller in `of` counts.
  Number began(Position at, TimePoint now, Number of = 0);
  // Whether the caller holds the position.
  bool holds(Position at, Number of) const { return open_.contains(hold_of(at, of)); }
  // Another page of a listing has been read. False if no listing continues at this position. A
  // caller that has not begun there gets a hold of its own: a client's address may change.
  bool went_on(Position at, TimePoint now, Number of = 0);
  // The last page of a listing was sent, for the first time or again: it may have been lost.
  void ended(Position at, Number number, TimePoint now);

  // Ends the holds of the callers that do not ask any more.
  void tick(TimePoint now);
  TimePoint next_tick() const;

 private:
  using Hold = std::pair<Position, Number>;  // with the caller's bits only
  struct Open {
    std::uint64_t going_on = 0;  // a bit for each count that has not ended
    Number begun = 0;            // the highest count given out
    TimePoint until;
  };
  using OpenAt = std::map<Hold, Open>;
  static Hold hold_of(Position at, Number number) { return {at, number & ~kNumberedMax}; }
  std::size_t holders_of(Position at) const;
  void make_room_for(const Hold& added);
  OpenAt::iterator end(OpenAt::iterator open);

  kv::Store& store_;
  const Limits limits_;
  OpenAt open_;
};

}  // namespace rkv::replica
