#pragma once

#include <cstdint>
#include <random>

namespace rkv {

// A reproducible stream of pseudo-random numbers. Not for secrets. The caller chooses the seed, so
// that a simulation can repeat a run. The standard fixes the numbers of this engine, but not those
// of its distributions.
class Random {
 public:
  explicit Random(std::uint64_t seed) : engine_(seed) {}

  std::uint64_t next() { return engine_(); }
  // A number from 0 to bound - 1; bound at least 1. The bias of the remainder is below 2^-32 for
  // the bounds used here.
  std::uint64_t below(std::uint64_t bound) { return next() % bound; }

 private:
  std::mt19937_64 engine_;
};

}  // namespace rkv
