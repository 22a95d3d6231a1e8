#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <vector>

#include "base/log.h"
#include "model/cluster/cluster.h"
#include "server/api/level_gate.h"
#include "server/datadir/replica_data.h"
#include "server/members/founding_level.h"
#include "server/peers/peer_service.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"

namespace rkv::members {

// Raises the level of a paxos cluster, and serves RAISE_LEVEL; kv.x has the steps. A new cluster
// raises it at once. An upgraded one waits for the first use of a feature, and until then each
// replica can go back to the older program. For the loop's thread.
class LevelRaiser final : public api::LevelGate {
 public:
  struct Environment {
    const Cluster& cluster;
    datadir::ReplicaData& data;
    replica::Manager& manager;
    peers::Peers& peers;
    peers::PeerService& service;
    Logger& logger;
    env::Timers& timers;
  };
  // Everything passed by reference must outlive the object.
  explicit LevelRaiser(const Environment& environment);

  bool is_raised(Features feature) const override { return (level_of_state() & feature) != 0; }
  void pass(Features feature, bool may_raise, Passed done) override;
  bool is_founding() const override { return founding_.is_awaited(); }
  void after_founding(std::move_only_function<void()> task) override {
    founding_.await(std::move(task));
  }
  Features level() const override;
  // Call it after each turn. A replica that has joined while the level was raised learns of it
  // here.
  void after_turn();

 private:
  struct Waiting {
    Features feature = 0;
    Passed done;
  };
  Features level_of_state() const;
  // The level of the attempt under way. Each level includes the one below it.
  Features wanted() const { return waiting_.front().feature | kFeatureLeases; }
  void mark_directory(Features features, std::function<void()> done);
  std::set<ReplicaId> other_members() const;
  Status check_members(Features features) const;
  FoundingLevel::Environment founding_environment();
  void pass_now(Features feature, bool may_raise, Passed done);
  void raise();
  // Calls RAISE_LEVEL at all members, and then `next` if all have answered.
  void call_all(Features features, const std::function<void()>& next);
  void propose();
  void finish(const Status& status);

  const Environment environment_;
  // The attempt under way is for the first one. Bounded by the calls that the server takes.
  std::vector<Waiting> waiting_;
  // Of that attempt:
  Position members_slot_ = 0;
  std::set<ReplicaId> others_;
  std::size_t unanswered_ = 0;
  Status failure_;

  FoundingLevel founding_;
};

}  // namespace rkv::members
