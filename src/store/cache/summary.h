#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/ids.h"
#include "base/xdr.h"

namespace rkv::kv {

// What a start must know about the entries of a state without reading them.
struct Summary {
  Position position = 0;
  std::uint64_t keys = 0;
  std::uint64_t key_bytes = 0;
  std::uint64_t value_bytes = 0;
  std::uint64_t longest_key = 0;  // bytes; that key may be gone

  void add(std::size_t key_size, std::size_t value_size) {
    ++keys;
    key_bytes += key_size;
    value_bytes += value_size;
    longest_key = std::max<std::uint64_t>(longest_key, key_size);
  }
  void remove(std::size_t key_size, std::size_t value_size) {
    --keys;
    key_bytes -= key_size;
    value_bytes -= value_size;
  }
  static void fields(auto& io, auto& it) {
    io(it.position, it.keys, it.key_bytes, it.value_bytes, it.longest_key, xdr::Extension());
  }
};

}  // namespace rkv::kv
