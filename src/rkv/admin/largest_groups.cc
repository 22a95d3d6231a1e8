#include "rkv/admin/largest_groups.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "base/limits.h"

namespace rkv::cli {
namespace {

// A bound above the name of one group and up to that of a later one. It cuts no group in two.
std::string bound_between(const std::string& low, const std::string& high) {
  const auto [in_low, in_high] = std::ranges::mismatch(low, high);
  const unsigned upper = static_cast<unsigned char>(*in_high);
  const unsigned lower = in_low == low.end() ? upper : static_cast<unsigned char>(*in_low);
  return std::string(high.begin(), in_high) + static_cast<char>((lower + upper + 1) / 2);
}

class GroupSearch {
 public:
  GroupSearch(KeySpace& keys, const Grouping& grouping) : keys_(keys), grouping_(grouping) {}

  Result<LargestGroups> run(std::size_t limit);

 private:
  // A range of whole groups.
  struct Part {
    kv::Range range;
    kv::Tally tally;
    std::string first = {};  // its edges; empty: not read yet
    std::string last = {};
  };

  void add(const Part& part) { parts_.emplace(size_of(part.tally), part); }
  Status read_edges(Part& part);
  Status split(const Part& part, const std::string& bound);

  KeySpace& keys_;
  const Grouping& grouping_;
  std::multimap<std::uint64_t, Part, std::greater<>> parts_;  // by their sizes
};

Status GroupSearch::read_edges(Part& part) {
  for (std::string* const key : {&part.first, &part.last}) {
    if (!key->empty()) continue;
    Result<std::string> found = keys_.edge(part.range, key == &part.last);
    if (!found.ok()) return found.status();
    *key = std::move(found).value();
  }
  return {};
}

Status GroupSearch::split(const Part& part, const std::string& bound) {
  const kv::Range low{part.range.first, bound};
  const Result<kv::Tally> tally = keys_.count(low);
  if (!tally.ok()) return tally.status();
  add({low, tally.value(), part.first, {}});
  add({{bound, part.range.end}, without(part.tally, tally.value()), {}, part.last});
  return {};
}

// A found group is counted once more, since writes elsewhere make a difference of two counts wrong.
Result<LargestGroups> GroupSearch::run(std::size_t limit) {
  const kv::Range all = kv::Range::of_prefix(grouping_.prefix);
  const Result<kv::Tally> total = keys_.count(all);
  if (!total.ok()) return total.status();
  LargestGroups found{total.value(), {}, {}};
  add({all, found.total});
  std::size_t splits_left = kGroupSplitsMin + kSplitsPerGroup * limit;
  while (!parts_.empty() && !found.largest_other) {
    Part part = std::move(parts_.extract(parts_.begin()).mapped());
    if (Status status = read_edges(part); !status.ok()) return status;
    if (part.first.empty() || part.last.empty()) continue;
    const kv::Range low = grouping_.group_of(std::min(part.first, part.last));
    const kv::Range high = grouping_.group_of(std::max(part.first, part.last));
    if (found.groups.size() == limit || (low != high && splits_left-- == 0)) {
      found.largest_other = {low, part.tally};
    } else if (low != high) {
      if (Status status = split(part, bound_between(low.first, high.first)); !status.ok()) {
        return status;
      }
    } else {
      const Result<kv::Tally> tally = keys_.count(low);
      if (!tally.ok()) return tally.status();
      found.groups.push_back({low, tally.value()});
    }
  }
  return found;
}

}  // namespace

kv::Range Grouping::group_of(std::string_view key) const {
  std::size_t end = prefix.size();
  for (std::uint64_t level = 0; level < depth; ++level) {
    end = key.find_first_of(separators, key.find_first_not_of(separators, end));
    if (end == key.npos) return kv::Range::of_key(key);
  }
  return kv::Range::of_prefix(key.substr(0, end + 1));
}

std::uint64_t size_of(const kv::Tally& tally) { return tally.bytes + kSizeOverhead * tally.keys; }

kv::Tally without(const kv::Tally& whole, const kv::Tally& part) {
  return whole - kv::Tally{std::min(whole.keys, part.keys), std::min(whole.bytes, part.bytes)};
}

Result<LargestGroups> find_largest_groups(KeySpace& keys, const Grouping& grouping,
                                          std::size_t limit) {
  return GroupSearch(keys, grouping).run(limit);
}

}  // namespace rkv::cli
