#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "model/kv/range.h"
#include "model/kv/tally.h"

namespace rkv::cli {

// Sorts the keys below a prefix into groups, by their next `depth` levels. A level ends with one of
// the separators, and has another byte before that. A key with fewer levels is a group of its own.
struct Grouping {
  std::string prefix;
  std::uint64_t depth = 1;
  std::string separators = "/";

  // The keys of the group of a key. Its name is their `first`.
  kv::Range group_of(std::string_view key) const;
};

// The keys of a store, which may change between two calls.
class KeySpace {
 public:
  virtual ~KeySpace() = default;
  virtual Result<kv::Tally> count(const kv::Range& range) = 0;
  // The first or the last key of a range. Empty if it has none.
  virtual Result<std::string> edge(const kv::Range& range, bool is_last) = 0;
};

// As LIMIT of kv.x counts it.
std::uint64_t size_of(const kv::Tally& tally);
// `whole` less `part`, or 0: they may be of different moments.
kv::Tally without(const kv::Tally& whole, const kv::Tally& part);

struct LargestGroups {
  struct Group {
    kv::Range range;
    kv::Tally tally;
  };
  kv::Tally total;
  std::vector<Group> groups;  // the largest first
  // No other group is larger than this part of the rest. Its range has one of those groups.
  std::optional<Group> largest_other;
};

// The splits of a search: for any limit, and for each further group. Each takes three calls.
constexpr std::size_t kGroupSplitsMin = 160;
constexpr std::size_t kSplitsPerGroup = 2;

// Finds up to `limit` groups without listing all. It splits the largest range between two groups,
// again and again, until that range is one group. So it finds fewer if very many are about equal.
Result<LargestGroups> find_largest_groups(KeySpace& keys, const Grouping& grouping,
                                          std::size_t limit);

}  // namespace rkv::cli
