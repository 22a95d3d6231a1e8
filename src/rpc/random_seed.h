#pragma once

#include <sys/random.h>

#include <cstdint>

#include "os/net/event_loop.h"

namespace rkv::rpc {

// For transaction ids and pauses: no two channels should draw the same ones.
inline std::uint64_t random_seed() {
  std::uint64_t seed = 0;
  if (getrandom(&seed, sizeof seed, 0) == static_cast<ssize_t>(sizeof seed)) return seed;
  return static_cast<std::uint64_t>(net::EventLoop::read_clock().ns);
}

}  // namespace rkv::rpc
