#pragma once

#include <algorithm>
#include <vector>

#include "client/core/cluster_verdict.h"

namespace rkv::cli {

inline bool leads(const client::ReplicaStatus& status) { return status.role == "leader"; }

// The highest slot that any replica knows to be chosen; 0 if no replica of paxos has answered.
inline Position highest_chosen(const std::vector<client::StatusRow>& rows) {
  Position highest = 0;
  for (const client::StatusRow& row : rows) {
    if (row.status.ok() && row.status.value().paxos) {
      highest = std::max(highest, row.status.value().paxos->chosen);
    }
  }
  return highest;
}

// The number of chosen slots that this replica still has to apply, as far as the replicas that
// answered know.
inline Position lag_of(const client::ReplicaStatus& status, Position chosen) {
  return chosen - std::min(chosen, status.applied);
}

}  // namespace rkv::cli
