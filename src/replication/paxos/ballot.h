#pragma once

#include <compare>
#include <cstdint>

#include "base/ids.h"

namespace rkv::paxos {

// The number of a proposal ("Paxos Made Simple", section 2.2). It is unique: it ends with the id of
// the replica that made it, and a replica never uses a round twice, not even after a restart. For
// this, the replica's own acceptor promises the ballot durably before any other replica sees it.
struct Ballot {
  std::uint64_t round = 0;  // 0: no ballot; lower than every other one
  ReplicaId replica;
  auto operator<=>(const Ballot&) const = default;
  static void fields(auto& io, auto& it) { io(it.round, it.replica); }
};

// An instance of the consensus algorithm (section 3), and the position of its value in the sequence
// of writes.
using Slot = Position;

}  // namespace rkv::paxos
