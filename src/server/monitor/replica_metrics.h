#pragma once

#include "base/metrics.h"
#include "replication/paxos/paxos.h"
#include "replication/twopc/twopc.h"
#include "rpc/server.h"
#include "server/datadir/replica_files.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"

namespace rkv::monitor {

// The metrics of a replica that are mainly for /metrics. Everything passed by reference must
// outlive the use of the registry.

void add_disk_metrics(const datadir::ReplicaFiles& files, const replica::Manager& manager,
                      Metrics& metrics);
void add_role_metrics(const replica::Manager& manager, Metrics& metrics);
void add_cache_metrics(const datadir::ReplicaFiles& files, Metrics& metrics);
void add_peer_metrics(const peers::Peers& peers, const rpc::Server& peer_port, Metrics& metrics);
void add_paxos_metrics(const paxos::Paxos& paxos, const peers::Peers& peers, Metrics& metrics);
void add_twopc_metrics(const twopc::TwoPc& twopc, Metrics& metrics);

}  // namespace rkv::monitor
