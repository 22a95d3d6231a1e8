#pragma once

#include <cstddef>

namespace rkv::kv {

// About the memory, in bytes, that a replica's cache needs for this many rows. `content_bytes` is
// the size of their keys, and of the values that it keeps.
constexpr std::size_t memory_of_rows(std::size_t rows, std::size_t content_bytes) {
  constexpr std::size_t kRowOverheadBytes = 72;  // its numbers, and its places in tree and shard
  return rows * kRowOverheadBytes + content_bytes;
}

}  // namespace rkv::kv
