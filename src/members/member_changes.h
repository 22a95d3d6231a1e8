#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/cluster.h"
#include "base/log.h"
#include "datadir/replica_data.h"
#include "members/list_driver.h"
#include "members/list_keeper.h"
#include "members/newcomer.h"
#include "net/event_loop.h"
#include "peers/meetings.h"
#include "peers/peer_service.h"
#include "peers/peers.h"
#include "replica/manager.h"
#include "service/client_service.h"
#include "storage/state_export.h"
#include "storage/state_import.h"
#include "transfer/state_sender.h"

namespace rkv::members {

// What a replica needs to change the members of its cluster under replication 2pc and forward. For
// the loop's thread.
class MemberChanges {
 public:
  struct Environment {
    const Cluster& cluster;
    datadir::ReplicaData& data;
    replica::Manager& manager;
    const peers::Meetings& meetings;
    peers::Peers& peers;
    net::EventLoop& loop;
    Logger& logger;
    std::function<void(const char* why)> wants_restart;
  };
  // Everything passed by reference must outlive the object.
  explicit MemberChanges(const Environment& environment);

  // Adds its procedures, and what STATUS reports about it. Both services must not be used after the
  // object is destroyed.
  void serve(peers::PeerService& peers, service::ClientService& clients);
  // Call it after each turn.
  void follow() { keeper_.follow(); }

 private:
  storage::StateExport export_;
  storage::StateImport import_;
  transfer::StateSender sender_;
  ListKeeper keeper_;
  ListDriver driver_;
  std::optional<Newcomer> newcomer_;  // until the next start after it got its vote
};

}  // namespace rkv::members
