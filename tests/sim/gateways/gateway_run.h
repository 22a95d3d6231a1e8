#pragma once

#include <cstdint>

#include "sim/gateways/world.h"

namespace rkv::sim::gateways {

// Simulates two or three gateways with their clients, under faults. Three rules are checked:
//  1. Each answer fits a sequential model of etcd. Events come once and in order, and a lock never
//     has two holders.
//  2. When all is quiet, nothing of an ended call is left.
//  3. A client that behaves well is then served.
// With `wants_transcript` it prints each call, change and fault.
Findings run_gateways(std::uint64_t seed, bool wants_transcript);

}  // namespace rkv::sim::gateways
