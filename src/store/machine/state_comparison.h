#pragma once

#include <map>
#include <vector>

#include "base/ids.h"
#include "model/kv/state_hash.h"

namespace rkv::kv {

// What the state hashes of several replicas at one position tell about their states.
struct StateComparison {
  // The replicas whose states are equal, if a majority of the voters is among them.
  std::vector<ReplicaId> equal;
  // With such a majority: the replicas that have another state. Without: all that have answered, if
  // any two of them differ.
  std::vector<ReplicaId> different;

  bool has_majority() const { return !equal.empty(); }
  // Whether this replica should get its state anew.
  bool is_wrong(ReplicaId replica) const;
};

// `voters` are those of the whole cluster, also if they have not answered.
using HashesByReplica = std::map<ReplicaId, decltype(StateHash::hash)>;
StateComparison compare_states(const std::vector<ReplicaId>& voters, const HashesByReplica& hashes);

}  // namespace rkv::kv
