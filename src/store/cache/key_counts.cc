#include "store/cache/key_counts.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/thresholds.h"

namespace rkv::kv {
namespace {

// In times the usual size. Writes may be ahead of the splits, so a count reads a larger stretch.
constexpr std::size_t kSplitAbove = 2;
constexpr std::size_t kReadUpTo = 6;

constexpr std::size_t kStretchOverhead = 96;  // bytes of memory, beside its first key

}  // namespace

KeyCounts::KeyCounts(const Tally& total) { insert({}, total); }

void KeyCounts::adopt(const StretchTallies& saved) {
  Tally sum;
  for (const auto& [first, tally] : saved) sum += tally;
  if (size() > 1 || !saved.contains({}) || sum != stretches_.begin()->second.tally) return;
  for (const auto& [first, tally] : saved) insert(first, tally);
  // The usual size is known only now.
  for (auto each = stretches_.begin(); each != stretches_.end(); ++each) {
    set(each, each->second.tally);
  }
}

// It doubles with each 4 MiB that the stretches take, and so bounds their memory.
Tally KeyCounts::usual() const {
  constexpr std::size_t kBytesPerDoubling = std::size_t{4} << 20;
  constexpr std::size_t kDoublingsMax = 32;
  const std::size_t doublings = std::min(memory_bytes_ / kBytesPerDoubling, kDoublingsMax);
  return {thresholds().stretch_keys << doublings, thresholds().stretch_bytes << doublings};
}

bool KeyCounts::exceeds(const Tally& tally, std::size_t times_usual) const {
  const auto [keys, bytes] = usual();
  return tally.keys > 1 && (tally.keys > keys * times_usual || tally.bytes > bytes * times_usual);
}

Range KeyCounts::range_of(Stretches::const_iterator stretch) const {
  const auto next = std::next(stretch);
  return {stretch->first, next == stretches_.end() ? std::string() : next->first};
}

// ---- Counting ----

void KeyCounts::add(std::string_view key, const Tally& growth) {
  if (growth == Tally()) return;
  const auto stretch = std::prev(stretches_.upper_bound(key));
  const Tally before = stretch->second.tally;
  set(stretch, before + growth);
  if (stretch->second.tally.bytes < before.bytes) merge_around(stretch);
}

std::optional<CountPlan> KeyCounts::plan(const Range& range) const {
  CountPlan plan{range, {}, {}};
  const auto first = std::prev(stretches_.upper_bound(range.first));
  const auto end = range.end.empty() ? stretches_.end() : stretches_.lower_bound(range.end);
  const auto last = std::prev(end);
  for (auto each = first; each != end; ++each) {
    const Tally& tally = each->second.tally;
    if ((each != first && each != last) || tally.keys == 0 || range.contains(range_of(each))) {
      plan.inner += tally;
    } else if (!exceeds(tally, kReadUpTo)) {
      plan.edges.push_back(range.common_with(range_of(each)));
    } else if (each == first) {
      return std::nullopt;
    } else {
      plan.range.end = each->first;
    }
  }
  return plan;
}

// ---- Splits and merges ----

std::optional<Scan> KeyCounts::next_split() const {
  if (too_large_.empty()) return std::nullopt;
  Range range = range_of(stretches_.find(*too_large_.begin()));
  Scan scan{std::move(range.first), std::move(range.end), false, RangeWhat::kCount, usual().keys};
  scan.counted_bytes_max = usual().bytes;
  return scan;
}

void KeyCounts::split(const Range& part, const Tally& tally) {
  const auto stretch = stretches_.find(part.first);
  if (stretch == stretches_.end() || !range_of(stretch).contains(part)) return;
  if (range_of(stretch) != part) insert(part.end, stretch->second.tally - tally);
  set(stretch, tally);
  merge_into_previous(stretch);
}

void KeyCounts::insert(const std::string& first, const Tally& tally) {
  const auto [stretch, is_new] = stretches_.try_emplace(first);
  if (is_new) memory_bytes_ += kStretchOverhead + first.size();
  set(stretch, tally);
}

void KeyCounts::set(Stretches::iterator stretch, const Tally& tally) {
  auto& [first, it] = *stretch;
  it.tally = tally;
  if (!std::exchange(it.is_changed, true)) changed_.insert(first);
  if (it.is_too_large == exceeds(tally, kSplitAbove)) return;
  it.is_too_large = !it.is_too_large;
  if (it.is_too_large) {
    too_large_.insert(first);
  } else {
    too_large_.erase(first);
  }
}

void KeyCounts::merge_around(Stretches::iterator stretch) {
  if (const auto next = std::next(stretch); next != stretches_.end()) merge_into_previous(next);
  merge_into_previous(stretch);
}

// Only if the two together have the usual size at most.
void KeyCounts::merge_into_previous(Stretches::iterator stretch) {
  if (stretch == stretches_.begin()) return;
  const auto previous = std::prev(stretch);
  const Tally sum = previous->second.tally + stretch->second.tally;
  if (exceeds(sum, 1)) return;
  set(previous, sum);
  set(stretch, {});
  memory_bytes_ -= kStretchOverhead + stretch->first.size();
  stretches_.erase(stretch);
}

CountChanges KeyCounts::take_changes() {
  CountChanges changes;
  for (const std::string& first : std::exchange(changed_, {})) {
    changes.push_back({first, std::nullopt});
    const auto stretch = stretches_.find(first);
    if (stretch == stretches_.end()) continue;
    stretch->second.is_changed = false;
    changes.back().tally = stretch->second.tally;
  }
  return changes;
}

}  // namespace rkv::kv
