#include "server/replica/range_index.h"

#include <algorithm>

namespace rkv::replica {
namespace {

std::string shared_prefix_of(const kv::Range& range) {
  const auto [of_first, of_end] = std::ranges::mismatch(range.first, range.end);
  // From "ab" up to "ac", all keys begin with "ab".
  const bool ends_after_prefix =
      of_first != range.first.end() && range.end.end() - of_end == 1 &&
      static_cast<unsigned char>(*of_first) + 1 == static_cast<unsigned char>(*of_end);
  return {range.first.begin(), ends_after_prefix ? of_first + 1 : of_first};
}

}  // namespace

void RangeIndex::add(const kv::Range& range, Id id) {
  const auto [filed, is_new] = by_prefix_.try_emplace(shared_prefix_of(range));
  if (is_new) ++lengths_[filed->first.size()];
  filed->second[{range.first, range.end}].insert(id);
}

void RangeIndex::remove(const kv::Range& range, Id id) {
  const auto filed = by_prefix_.find(shared_prefix_of(range));
  const auto ids = filed->second.find({range.first, range.end});
  ids->second.erase(id);
  if (ids->second.empty()) filed->second.erase(ids);
  if (!filed->second.empty()) return;
  const std::size_t length = filed->first.size();
  if (--lengths_[length] == 0) lengths_.erase(length);
  by_prefix_.erase(filed);
}

std::vector<RangeIndex::Id> RangeIndex::find(std::string_view key) const {
  std::vector<Id> found;
  for (const auto& [length, count] : lengths_) {
    if (length > key.size()) break;
    const auto filed = by_prefix_.find(key.substr(0, length));
    if (filed == by_prefix_.end()) continue;
    for (const auto& [bounds, ids] : filed->second) {
      if (key < bounds.first) break;
      if (bounds.second.empty() || key < bounds.second)
        found.insert(found.end(), ids.begin(), ids.end());
    }
  }
  return found;
}

}  // namespace rkv::replica
