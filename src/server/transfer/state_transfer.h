#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/time.h"
#include "model/cluster/cluster.h"
#include "os/net/event_loop.h"
#include "os/net/loop_timers.h"
#include "replication/protocol/protocol.h"
#include "server/datadir/replica_data.h"
#include "server/peers/peer_service.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"
#include "server/transfer/rpc_calls.h"
#include "server/transfer/state_comparer.h"
#include "server/transfer/state_fetcher.h"
#include "server/transfer/state_sender.h"
#include "store/rocks/state_export.h"
#include "store/rocks/state_import.h"

namespace rkv::transfer {

// Sends the whole state of this replica to others, and fetches that of another one if this replica
// has missed too much, or if its own state is damaged. To find damage, it compares its state with
// those of the others. Only for replicas whose states are comparable, that is with paxos. For the
// loop's thread.
class StateTransfer {
 public:
  struct Environment {
    const Cluster& cluster;
    datadir::ReplicaData& data;
    replica::Manager& manager;
    peers::Peers& peers;
    net::EventLoop& loop;
    Logger& logger;
    peers::PeerService& service;  // gets its procedures
    Metrics& metrics;
    std::uint64_t bytes_per_second = 0;  // that are sent; 0: no limit
    Duration compare_interval;           // StateComparer
    // The next start takes a state that is complete, or begins without one that is damaged.
    std::function<void(const char* why)> wants_restart;
  };
  // Everything passed by reference must outlive the object.
  explicit StateTransfer(const Environment& environment);
  ~StateTransfer();
  StateTransfer(const StateTransfer&) = delete;
  StateTransfer& operator=(const StateTransfer&) = delete;

  // Call it when the role may have changed.
  void role_changed(const protocol::Role& role);

 private:
  void serve(peers::PeerService& service, Metrics& metrics);
  void state_is_wrong(const std::string& reason, const std::vector<ReplicaId>& equal);
  void stop_serving(const std::string& reason);
  std::string progress() const;

  const Environment environment_;
  net::LoopTimers timers_;
  RpcCalls calls_;
  storage::StateExport export_;
  storage::StateImport import_;
  StateSender sender_;
  StateFetcher fetcher_;
  StateComparer comparer_;
};

}  // namespace rkv::transfer
