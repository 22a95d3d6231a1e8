#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace rkv::kv {

// Keys in bytewise order, from `first` up to but not including `end`.
struct Range {
  std::string first;  // empty: from the first key on
  std::string end;    // empty: to the last key

  // Every key that begins with `prefix`; if it is empty, all keys.
  static Range of_prefix(std::string_view prefix);
  // This key alone. The end may be a byte longer than a key can be.
  static Range of_key(std::string_view key) { return {std::string(key), std::string(key) + '\0'}; }

  // A range whose bounds have at most `key_size` bytes, and which has the same keys of up to that
  // size. If it has none, both its bounds are the beginning of `first`.
  Range shortened(std::size_t key_size) const;

  bool is_empty() const { return !end.empty() && end <= first; }
  bool contains(std::string_view key) const { return key >= first && (end.empty() || key < end); }
  bool contains(const Range& other) const {
    return other.first >= first && (end.empty() || (!other.end.empty() && other.end <= end));
  }
  bool overlaps(const Range& other) const {
    return (end.empty() || other.first < end) && (other.end.empty() || first < other.end);
  }
  // The keys that are in both.
  Range common_with(const Range& other) const;
  bool is_one_key() const {
    return end.size() == first.size() + 1 && end.back() == '\0' && end.starts_with(first);
  }
  bool operator==(const Range&) const = default;
};

// The data that a page of a range has.
enum class RangeWhat : std::uint32_t {  // the numbers of kv_range_what
  kEntries = 0,                         // keys and values
  kKeys = 1,                            // keys, versions and revisions; the values are empty
  kCount = 2,                           // only the number of keys
};

}  // namespace rkv::kv
