#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "model/kv/entry.h"

namespace rkv::kv {

// A key and its entry in one piece of memory. A state has millions of them, so each byte counts.
//
// The bytes of a row: a byte of flags; size of the key, key; size of the value, version, created,
// modified, the lease if there is one, value. The size of the value is doubled, and odd if there is
// a lease. Each number takes as many bytes as it needs: 7 bits in each, the lowest first, and the
// highest bit is set in all but the last one. A row may be a head: it has the size of its value,
// but not the value.
class Row {
 public:
  struct Deleter {
    void operator()(Row* row) const;
  };
  using Ptr = std::unique_ptr<Row, Deleter>;

  // The bytes that a head of this entry saves; 0 for a value that is too short to be worth a read.
  static std::size_t droppable_bytes(const EntryInRange& entry) {
    constexpr std::size_t kDroppedMin = 32;
    return entry.value.size() < kDroppedMin ? 0 : entry.value.size();
  }
  static EntryInRange head_of(EntryInRange entry) {
    if (droppable_bytes(entry) != 0) entry.missing_bytes = std::exchange(entry.value, {}).size();
    return entry;
  }

  // Copies the key and the entry. A row with its value counts as used.
  static Ptr make(const EntryInRange& entry);
  Row(const Row&) = delete;
  Row& operator=(const Row&) = delete;

  // Replaces the entry, for the same key. Returns false and changes nothing if the new one needs
  // more memory, or much less.
  bool assign(const EntryInRange& entry);

  std::string_view key() const {
    const char* at = bytes() + 1;
    const std::uint64_t size = read_number(at);
    return {at, size};
  }
  EntryInRange view() const;
  // Returns whether it was marked as used before.
  bool set_used(bool is_used) {
    const bool was_used = (*bytes() & kIsUsed) != 0;
    if (was_used != is_used) *bytes() ^= kIsUsed;
    return was_used;
  }

 private:
  static constexpr char kIsUsed = 1;
  static constexpr char kIsHead = 2;

  static char flags_of(const EntryInRange& entry) {
    return entry.missing_bytes == 0 ? kIsUsed : kIsHead;
  }
  Row() = default;
  ~Row() = default;
  static std::uint64_t read_number(const char*& at) {
    constexpr unsigned kMore = 0x80;
    std::uint64_t number = 0;
    for (unsigned shift = 0;; shift += 7) {
      const std::uint64_t byte = static_cast<unsigned char>(*at++);
      number |= (byte & (kMore - 1)) << shift;
      if (byte < kMore) return number;
    }
  }
  char* bytes() { return reinterpret_cast<char*>(this); }
  const char* bytes() const { return reinterpret_cast<const char*>(this); }
};

}  // namespace rkv::kv
