#pragma once

#include <cstdint>

namespace rkv::linearizability {

// The state of the keys at a point of a search. The model defines the meaning of both numbers;
// before the first operation, when no key exists, both are 0.
struct State {
  std::uint32_t number = 0;
  std::uint64_t version = 0;
  bool operator==(const State&) const = default;
};

// A hash with one more number in it.
inline std::uint64_t mix(std::uint64_t hash, std::uint64_t word) {
  hash = (hash ^ word) * 0x9E3779B97F4A7C15U;
  return hash ^ (hash >> 32);
}

}  // namespace rkv::linearizability
