#pragma once

#include <functional>

#include "base/log.h"
#include "base/metrics.h"
#include "model/cluster/cluster.h"
#include "os/net/event_loop.h"
#include "os/net/loop_timers.h"
#include "server/datadir/replica_data.h"
#include "server/members/list_changes.h"
#include "server/peers/meetings.h"
#include "server/peers/peer_service.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"
#include "server/transfer/peer_calls.h"
#include "store/rocks/state_export.h"
#include "store/rocks/state_import.h"

namespace rkv::daemon {

// Connects the changes of members under 2pc and forward with the disk, the peer port and STATUS.
class ListWiring {
 public:
  struct Parts {
    const Cluster& cluster;
    datadir::ReplicaData& data;
    replica::Manager& manager;
    const peers::Meetings& meetings;
    peers::Peers& peers;
    transfer::PeerCalls& calls;
    peers::PeerService& service;  // gets the procedures
    Metrics& metrics;
    net::EventLoop& loop;
    Logger& logger;
    std::function<void(const char* why)> restart;
  };
  // Everything passed by reference must outlive the object.
  explicit ListWiring(const Parts& parts);

  members::Changes& changes() { return changes_; }

 private:
  members::ListEnvironment make_environment(const Parts& parts);

  net::LoopTimers timers_;
  storage::StateExport export_;
  storage::StateImport import_;
  members::ListChanges changes_;
};

}  // namespace rkv::daemon
