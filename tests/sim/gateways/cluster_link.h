#pragma once

#include <memory>

#include "base/env/timers.h"
#include "etcd/upstream/cluster_client.h"
#include "sim/gateways/rkv_cluster.h"

namespace rkv::sim::gateways {

// A gateway's client of rkv, which repeats calls as client::AsyncClient does. Its calls and their
// answers may be late or lost. Its callbacks run as `timers` of the gateway. All arguments must
// outlive the run.
std::unique_ptr<etcd::ClusterClient> make_cluster_link(World& world, Clusters& clusters,
                                                       env::Timers& timers);

}  // namespace rkv::sim::gateways
