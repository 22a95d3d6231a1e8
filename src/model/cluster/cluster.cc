#include "model/cluster/cluster.h"

namespace rkv {

const ReplicaAddress* Cluster::find(ReplicaId id_wanted) const {
  for (const ReplicaAddress& replica : replicas) {
    if (replica.id == id_wanted) return &replica;
  }
  return nullptr;
}

std::vector<ReplicaAddress> Cluster::peers() const {
  std::vector<ReplicaAddress> others;
  for (const ReplicaAddress& replica : replicas) {
    if (replica.id != self) others.push_back(replica);
  }
  return others;
}

Status needs(std::string_view needs, std::string_view what, std::string_view instead,
             const Cluster& cluster) {
  std::string reason = "needs ";
  reason.append(needs).append(": ").append(what);
  reason.append("; with replication ").append(cluster.replication_name);
  return Status::invalid(reason.append(", ").append(instead));
}

}  // namespace rkv
