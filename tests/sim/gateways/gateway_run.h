#pragma once

#include <cstdint>

#include "sim/gateways/world.h"

namespace rkv::sim::gateways {

// Simulates two or three gateways with their clients, under faults. Three rules are checked:
//  1. Each answer fits a sequential model of etcd. Events come once and in order, those of a Txn
//     in the order of its steps. A lock never has two holders.
//  2. When all is quiet, nothing of an ended call is left.
//  3. A client that behaves well is then served.
// The gateways have the product's services, over three replica managers and state machines.
// Stand-ins take the place of HTTP/2, RPC, paxos and rkvd's access rules. Clients use keys,
// streamed lists, watches, leases, locks, elections, snapshots and logins. They give up, repeat
// calls elsewhere, and stop reading. Gateways pause, die and reload. Answers are late or lost, the
// majority goes, the history is compacted, and other clusters appear.
// With `wants_transcript` it prints each call, change and fault.
Findings run_gateways(std::uint64_t seed, bool wants_transcript);

}  // namespace rkv::sim::gateways
