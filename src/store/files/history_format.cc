#include "store/files/history_format.h"

#include <xxhash.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace rkv::storage {
namespace {

std::uint64_t head_checksum(const BlockHead& head, Position file) {
  return XXH3_64bits_withSeed(&head, offsetof(BlockHead, checksum), file);
}

}  // namespace

std::string BlockHead::encode(Position file) const {
  const BlockHead sealed{last, size, content, head_checksum(*this, file)};
  std::string bytes(sizeof sealed, '\0');
  std::memcpy(bytes.data(), &sealed, sizeof sealed);
  return bytes;
}

std::optional<BlockHead> BlockHead::decode(std::string_view bytes, Position file) {
  BlockHead head;
  if (bytes.size() != sizeof head) return std::nullopt;
  std::memcpy(&head, bytes.data(), sizeof head);
  if (head.checksum != head_checksum(head, file)) return std::nullopt;
  return head;
}

// A range ends where two neighbours have the shortest common prefix.
void BlockIndex::cover(std::vector<std::string_view> keys) {
  constexpr std::size_t kRangesOfFewKeys = 8;
  constexpr std::size_t kKeysPerRange = 16;
  for (std::string_view& key : keys) key = key.substr(0, kBoundSizeMax);
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  std::vector<std::pair<std::ptrdiff_t, std::size_t>> ends;  // that prefix, and the key before it
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const bool is_last = i + 1 == keys.size();
    ends.emplace_back(
        is_last ? -1 : std::ranges::mismatch(keys[i], keys[i + 1]).in1 - keys[i].begin(), i);
  }
  const std::size_t count =
      std::min({keys.size(), kRangesOfFewKeys + keys.size() / kKeysPerRange, kRangesMax});
  std::ranges::nth_element(ends, ends.begin() + static_cast<std::ptrdiff_t>(count));
  ends.resize(count);
  std::ranges::sort(ends, {}, [](const auto& each) { return each.second; });
  std::size_t first = 0;
  for (const auto& [common, last] : ends) {
    const bool may_be_cut = keys[last].size() == kBoundSizeMax;
    kv::Range range = may_be_cut ? kv::Range::of_prefix(keys[last]) : kv::Range::of_key(keys[last]);
    range.first = keys[std::exchange(first, last + 1)];
    ranges.push_back({std::move(range)});
  }
}

bool BlockIndex::may_hold(const kv::Range& range) const {
  return std::ranges::any_of(ranges, [&range](const auto& each) { return each.overlaps(range); });
}

}  // namespace rkv::storage
