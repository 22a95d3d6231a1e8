#pragma once

#include <algorithm>
#include <vector>

#include "client/core/cluster_verdict.h"

namespace rkv::cli {

inline bool leads(const client::ReplicaStatus& status) { return status.role == "leader"; }

// The highest slot that any replica of this cluster knows to be chosen; 0 if none of paxos has
// answered.
inline Position highest_chosen(const std::vector<client::StatusRow>& rows,
                               const ClusterId& cluster) {
  Position highest = 0;
  for (const client::StatusRow& row : rows) {
    if (row.status.ok() && row.status.value().paxos && row.status.value().cluster == cluster) {
      highest = std::max(highest, row.status.value().paxos->chosen);
    }
  }
  return highest;
}

// The number of chosen slots that this replica still has to apply, as far as the replicas that
// answered know.
inline Position lag_of(const client::ReplicaStatus& status,
                       const std::vector<client::StatusRow>& rows) {
  const Position chosen = highest_chosen(rows, status.cluster);
  return chosen - std::min(chosen, status.applied);
}

}  // namespace rkv::cli
