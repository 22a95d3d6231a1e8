#pragma once

#include <cstdint>

namespace rkv::kv {

// A number of keys, and the bytes of these keys and their values. It may also be a difference,
// modulo 2^64.
struct Tally {
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;

  Tally operator+(const Tally& other) const { return {keys + other.keys, bytes + other.bytes}; }
  Tally operator-(const Tally& other) const { return {keys - other.keys, bytes - other.bytes}; }
  Tally& operator+=(const Tally& other) { return *this = *this + other; }
  Tally& operator-=(const Tally& other) { return *this = *this - other; }
  bool operator==(const Tally&) const = default;
  static void fields(auto& io, auto& it) { io(it.keys, it.bytes); }
};

}  // namespace rkv::kv
