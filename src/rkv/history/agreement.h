#pragma once

#include <cstdint>
#include <vector>

namespace rkv::cli {

// Combines what the replicas say of a time or a revision. Pure.

// Both bounds are included.
struct Interval {
  std::uint64_t low = 0;
  std::uint64_t high = 0;

  auto operator<=>(const Interval&) const = default;
};

struct Opinion {
  Interval exact;  // by the replica's clock
  Interval loose;  // if that clock is a few seconds off
};

struct Agreement {
  Interval bounds;
  bool has_majority = true;  // if not, the bounds hold each answer that is left
};

// The largest group whose loose intervals overlap decides, if it is a majority and the only one.
// Within it, the most frequent exact answer counts, or else the median. `prefers_high` chooses
// between two medians. There must be an opinion.
Agreement find_agreement(const std::vector<Opinion>& opinions, bool prefers_high);
// Holds all exact answers.
Interval hull_of(const std::vector<Opinion>& opinions);

}  // namespace rkv::cli
