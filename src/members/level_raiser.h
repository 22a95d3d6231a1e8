#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <vector>

#include "api/level_gate.h"
#include "base/cluster.h"
#include "base/log.h"
#include "datadir/replica_data.h"
#include "peers/peer_service.h"
#include "peers/peers.h"
#include "replica/manager.h"

namespace rkv::members {

// Raises the level of a paxos cluster at the first use of leases, and serves RAISE_LEVEL; kv.x has
// the steps. Until then each replica can go back to the older program. For the loop's thread.
class LevelRaiser final : public api::LevelGate {
 public:
  struct Environment {
    const Cluster& cluster;
    datadir::ReplicaData& data;
    replica::Manager& manager;
    peers::Peers& peers;
    peers::PeerService& service;
    Logger& logger;
  };
  // Everything passed by reference must outlive the object.
  explicit LevelRaiser(const Environment& environment);

  void pass(bool may_raise, Passed done) override;
  Features level() const override;
  // Call it after each turn. A replica that has joined while the level was raised learns of it
  // here.
  void after_turn();

 private:
  Features level_of_state() const;
  bool is_raised() const { return (level_of_state() & kFeatureLeases) != 0; }
  void mark_directory(Features features, std::function<void()> done);
  std::set<ReplicaId> other_members() const;
  void raise();
  // Calls RAISE_LEVEL at all members, and then `next` if all have answered.
  void call_all(Features features, const std::function<void()>& next);
  void propose();
  void finish(const Status& status);

  const Environment environment_;
  // Of the attempt under way:
  std::vector<Passed> waiting_;  // bounded by the calls that the server takes
  Position members_slot_ = 0;
  std::set<ReplicaId> others_;
  std::size_t unanswered_ = 0;
  Status failure_;
};

}  // namespace rkv::members
