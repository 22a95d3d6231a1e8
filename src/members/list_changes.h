#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/cluster.h"
#include "base/log.h"
#include "base/metrics.h"
#include "datadir/replica_data.h"
#include "members/changes.h"
#include "members/list_driver.h"
#include "members/list_keeper.h"
#include "members/newcomer.h"
#include "net/event_loop.h"
#include "peers/meetings.h"
#include "peers/peer_service.h"
#include "peers/peers.h"
#include "replica/manager.h"
#include "storage/state_export.h"
#include "storage/state_import.h"
#include "transfer/state_sender.h"

namespace rkv::members {

// Changes of members under replication 2pc and forward: puts driver, keeper and newcomer together.
class ListChanges final : public Changes {
 public:
  struct Environment {
    const Cluster& cluster;
    datadir::ReplicaData& data;
    replica::Manager& manager;
    const peers::Meetings& meetings;
    peers::Peers& peers;
    net::EventLoop& loop;
    Logger& logger;
    peers::PeerService& service;  // gets its procedures
    Metrics& metrics;
    std::function<void(const char* why)> wants_restart;
  };
  // Everything passed by reference must outlive the object.
  explicit ListChanges(const Environment& environment);

  const MembersAt& in_force() const override { return keeper_.members(); }
  bool is_finished() const override { return keeper_.is_finished(); }
  Status check_has_leader() const override;
  Status check_takes_lost() const override { return {}; }
  Status check(const MemberList& next) const override;
  void propose(Proposal proposal, Done done) override;
  void after_turn() override { keeper_.follow(); }

 private:
  void serve(peers::PeerService& service, Metrics& metrics);

  const Cluster& cluster_;
  const peers::Peers& peers_;
  storage::StateExport export_;
  storage::StateImport import_;
  transfer::StateSender sender_;
  ListKeeper keeper_;
  ListDriver driver_;
  std::optional<Newcomer> newcomer_;  // until the next start after it got its vote
};

}  // namespace rkv::members
