#include "store/cache/key_gaps.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace rkv::kv {

// The first gap that ends at this key or later.
KeyGaps::Gaps::const_iterator KeyGaps::first_reaching(std::string_view key) const {
  const auto behind = gaps_.upper_bound(key);
  if (behind == gaps_.begin()) return behind;
  const std::string& end = std::prev(behind)->second.end;
  return end.empty() || end >= key ? std::prev(behind) : behind;
}

void KeyGaps::add(Range range, Position since) {
  if (range.is_empty()) return;
  for (auto each = first_reaching(range.first);
       each != gaps_.end() && (range.end.empty() || each->first <= range.end);
       each = gaps_.erase(each)) {
    const auto& [first, gap] = *each;
    range.first = std::min(range.first, first);
    if (gap.end.empty() || (!range.end.empty() && gap.end > range.end)) range.end = gap.end;
    since = std::max(since, gap.since);
  }
  insert(std::move(range), since, Keeps::kBothSides);
}

void KeyGaps::fill(std::string_view key) {
  const auto found = first_reaching(key);
  if (found == gaps_.end() || key < found->first || key == found->second.end) return;
  const auto taken = gaps_.extract(found);
  const auto& [end, since, keeps] = taken.mapped();
  if (keeps != Keeps::kBack) insert({taken.key(), std::string(key)}, since, Keeps::kFront);
  if (keeps != Keeps::kFront) insert({Range::of_key(key).end, end}, since, Keeps::kBack);
}

void KeyGaps::insert(Range range, Position since, Keeps keeps) {
  if (range.is_empty()) return;
  if (gaps_.size() == kGapsMax) {
    gaps_.erase(std::ranges::min_element(gaps_, {}, [](auto& each) { return each.second.since; }));
  }
  gaps_.emplace(std::move(range.first), Gap{std::move(range.end), since, keeps});
}

std::vector<Range> KeyGaps::parts_of(const Range& range, Position at) const {
  std::vector<Range> parts;
  Range rest = range;
  for (auto each = first_reaching(range.first);
       each != gaps_.end() && (range.end.empty() || each->first < range.end); ++each) {
    const auto& [first, gap] = *each;
    if (gap.since > at) continue;
    if (first > rest.first) parts.push_back({rest.first, first});
    if (gap.end.empty()) return parts;
    rest.first = gap.end;
  }
  if (!rest.is_empty()) parts.push_back(std::move(rest));
  return parts;
}

}  // namespace rkv::kv
