#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "model/cluster/member_list.h"

namespace rkv {

// How the replicas of a cluster agree on writes; fixed when the cluster is created.
enum class Replication { kForward = 1, kPaxos = 2, kTwoPc = 3, kRedis = 4, kRedisCluster = 5 };

// Whether a replica keeps a log, beside its state.
inline bool keeps_log(Replication replication) { return replication != Replication::kForward; }

// "replica 3", as messages name a replica.
inline std::string name_of(ReplicaId id) { return "replica " + std::to_string(id.value); }

// The identity of this replica, and the addresses of all. While it runs, only the replicas change:
// see server/members/membership.h.
struct Cluster {
  ClusterId id;
  ReplicaId self;
  Incarnation incarnation = 0;
  std::uint64_t start = 0;  // of this start: admission::StartId
  Replication replication = Replication::kForward;
  std::string replication_name;
  std::uint32_t lease_ms = 0;  // for paxos: must be the same at all replicas
  // For 2pc: the replica that coordinates all writes, the same at all replicas. Empty: the replica
  // that a client asks coordinates.
  ReplicaId coordinator;
  // All replicas, with this one. While members change, these are those of the newest list that is
  // known, and those of the list in force here.
  std::vector<ReplicaAddress> replicas;
  MemberList members;  // the newest list; without members: they never changed

  // The replicas that clients may use: the joined ones of the newest list.
  std::vector<ReplicaAddress> for_clients() const {
    return members.members.empty() ? replicas : members.addresses();
  }
  // Null if there is no replica with this id.
  const ReplicaAddress* find(ReplicaId id_wanted) const;
  // All replicas except this one.
  std::vector<ReplicaAddress> peers() const;
};

// The refusal of a request that this replication protocol does not support. The line begins with
// the protocols that support it (`needs`: "paxos", "paxos or 2pc"), and ends with an alternative
// (`instead`).
Status needs(std::string_view needs, std::string_view what, std::string_view instead,
             const Cluster& cluster);

}  // namespace rkv
