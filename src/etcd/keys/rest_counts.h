#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "base/ids.h"
#include "model/kv/range.h"

namespace rkv::etcd {

// Each page of a list says how many keys its range has. The range of the next page is the rest, at
// the same revision. This remembers the number of those keys, so that a list in pages counts only
// once. For one thread.
class RestCounts {
 public:
  static constexpr std::size_t kListsMax = 256;  // beyond it, the oldest count is forgotten

  void remember(Position revision, kv::Range rest, std::int64_t count) {
    if (counts_.size() == kListsMax) counts_.pop_front();
    counts_.push_back({revision, std::move(rest), count});
  }
  // Returns a count, and forgets it.
  std::optional<std::int64_t> take(Position revision, const kv::Range& range) {
    const auto found = std::ranges::find_if(counts_, [&](const Count& each) {
      return each.revision == revision && each.range.first == range.first &&
             each.range.end == range.end;
    });
    if (found == counts_.end()) return std::nullopt;
    const std::int64_t keys = found->keys;
    counts_.erase(found);
    return keys;
  }
  // Forgets the counts of other generations of the cluster. Call it before the functions above.
  RestCounts& of(std::uint64_t generation) {
    if (std::exchange(generation_, generation) != generation) counts_.clear();
    return *this;
  }

 private:
  struct Count {
    Position revision = 0;
    kv::Range range;
    std::int64_t keys = 0;
  };

  std::deque<Count> counts_;
  std::uint64_t generation_ = 0;
};

}  // namespace rkv::etcd
