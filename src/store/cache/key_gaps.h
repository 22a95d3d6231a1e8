#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "model/kv/range.h"

namespace rkv::kv {

// Ranges that have no keys, but many deleted ones on disk (tombstones). A page jumps over them, so
// an emptied range and the head of a queue are cheap before any compaction. To forget a gap costs
// only time. For one thread.
class KeyGaps {
 public:
  static constexpr std::size_t kGapsMax = 256;  // beyond it, the oldest one is forgotten

  // The range has no keys at this position. fill() must follow for each key that was created since.
  void add(Range range, Position since);
  // This key exists.
  void fill(std::string_view key);
  // The parts of a range that may have keys at a position, in ascending order.
  std::vector<Range> parts_of(const Range& range, Position at) const;

 private:
  // The first key splits a gap, and later ones only shorten the two sides. Otherwise a queue would
  // make a gap with each put.
  enum class Keeps { kBothSides, kFront, kBack };
  struct Gap {
    std::string end;
    Position since = 0;
    Keeps keeps = Keeps::kBothSides;
  };
  using Gaps = std::map<std::string, Gap, std::less<>>;

  Gaps::const_iterator first_reaching(std::string_view key) const;
  void insert(Range range, Position since, Keeps keeps);

  Gaps gaps_;  // by their first keys; no two touch
};

}  // namespace rkv::kv
