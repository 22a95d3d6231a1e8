#include "etcd/upstream/cluster_figures.h"

#include <algorithm>
#include <utility>

#include "client/core/cluster_verdict.h"
#include "model/cluster/counter_names.h"

namespace rkv::etcd {

void ClusterFigures::on_status(const client::ReplicaStatus& status, bool is_first) {
  first_leads = is_first && status.leader == status.replica;
  auto before = std::exchange(times_down, {});
  times_down[status.replica] = before[status.replica];
  for (const client::PeerStatus& peer : status.peers) {
    times_down[peer.id] = before[peer.id] + (is_seen_down(peer) ? 1 : 0);
  }
  if (status.paxos && status.leader != ReplicaId()) {
    round = std::max(round.value_or(0), status.paxos->ballot.round);
  }
  if (status.applied == 0 || status.applied < applied) return;
  applied = status.applied;
  size_bytes = counter_of(status, kSizeCounter);
  size_limit_bytes = counter_of(status, kSizeLimitCounter);
  if (size_limit_bytes == 0U) size_limit_bytes.reset();
}

}  // namespace rkv::etcd
