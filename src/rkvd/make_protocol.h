#pragma once

#include <memory>
#include <vector>

#include "model/cluster/cluster.h"
#include "model/cluster/member_list.h"
#include "replication/paxos/paxos.h"
#include "replication/protocol/protocol.h"
#include "replication/twopc/twopc.h"
#include "rkvd/daemon_options.h"
#include "server/datadir/replica_data.h"

namespace rkv::daemon {

// A replication protocol. The pointers name it by its type, for those who report on it.
struct MadeProtocol {
  std::unique_ptr<protocol::Protocol> protocol;
  const paxos::Paxos* paxos = nullptr;
  const twopc::TwoPc* twopc = nullptr;
};

// The protocol of a replica that starts with this data, and with these members in force.
MadeProtocol make_protocol(const Options& options, const Cluster& cluster,
                           const datadir::ReplicaData& data, const std::vector<Member>& in_force);

}  // namespace rkv::daemon
