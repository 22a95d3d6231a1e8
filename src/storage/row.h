#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "kv/entry.h"

namespace rkv::storage {

// A key and its entry in one piece of memory. A state has millions of them, so each byte counts.
//
// The bytes of a row: size of the key, key; size of the value, version, created, modified, the
// lease if there is one, value. The size of the value is doubled, and odd if there is a lease.
// Each number takes as many bytes as it needs: 7 bits in each, the lowest first, and the highest
// bit is set in all but the last one.
class Row {
 public:
  struct Deleter {
    void operator()(Row* row) const;
  };
  using Ptr = std::unique_ptr<Row, Deleter>;

  // Copies the key and the entry.
  static Ptr make(const kv::EntryInRange& entry);
  Row(const Row&) = delete;
  Row& operator=(const Row&) = delete;

  // Replaces the entry, for the same key. Returns false and changes nothing if the new one needs
  // more memory, or much less.
  bool assign(const kv::EntryInRange& entry);

  std::string_view key() const {
    const char* at = bytes();
    const std::uint64_t size = read_number(at);
    return {at, size};
  }
  kv::EntryInRange view() const;
  // The bytes of the key and the value.
  std::size_t size() const;

 private:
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
  char* bytes() { return static_cast<char*>(static_cast<void*>(this)); }
  const char* bytes() const { return static_cast<const char*>(static_cast<const void*>(this)); }
};

}  // namespace rkv::storage
