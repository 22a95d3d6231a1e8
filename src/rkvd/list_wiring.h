#pragma once

#include <functional>

#include "base/cluster.h"
#include "base/log.h"
#include "base/metrics.h"
#include "datadir/replica_data.h"
#include "members/list_changes.h"
#include "net/event_loop.h"
#include "net/loop_timers.h"
#include "peers/meetings.h"
#include "peers/peer_service.h"
#include "peers/peers.h"
#include "replica/manager.h"
#include "storage/state_export.h"
#include "storage/state_import.h"
#include "transfer/peer_calls.h"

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
