#pragma once

#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "replication/paxos/acceptor.h"
#include "replication/paxos/paxos_records.h"
#include "replication/paxos/value.h"
#include "replication/protocol/protocol.h"

namespace rkv::paxos {

// The data with which the roles of a replica start.
struct RecoveredRoles {
  HardState hard_state;
  std::deque<Value> kept;       // chosen values of the last slots that the state includes
  std::vector<Value> to_apply;  // chosen values of the slots after those
  std::map<Slot, Acceptor::Vote> votes;
  std::optional<Slot> lost_up_to;  // see Acceptor::recover()
};

// Reads from a replica's log and state which values are chosen and how it has voted.
RecoveredRoles recover_roles(const protocol::Recovery& recovery);

// The last slot whose chosen value only the state had. The log must be whole. It may have been
// truncated further than its hard state says, so a chosen slot without a record counts too.
Slot truncated_at(const protocol::Recovery& recovery);

}  // namespace rkv::paxos
