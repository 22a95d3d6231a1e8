#pragma once

#include <functional>
#include <optional>

#include "base/log.h"
#include "model/cluster/cluster.h"
#include "server/datadir/replica_data.h"
#include "server/members/level_raiser.h"
#include "server/peers/peer_service.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"

namespace rkv::daemon {

// Keeps the level of a replica (src/server/members/PROTOCOL.txt). It marks the data directory, so
// that an older release refuses it. Under paxos it also runs the LevelRaiser. For the loop's
// thread.
class LevelKeeper final : private members::LevelRaiser::Replica {
 public:
  struct Parts {
    const Cluster& cluster;
    datadir::ReplicaData& data;
    replica::Manager& manager;
    peers::Peers& peers;
    peers::PeerService& service;
    Logger& logger;
    env::Timers& timers;
  };
  // Everything passed by reference must outlive the object.
  explicit LevelKeeper(const Parts& parts);

  // Of the data directory. A new member needs a release with this number, or a higher one.
  Level level() const;
  // Only under paxos.
  api::LevelGate& gate() { return *raiser_; }
  void after_turn();

 private:
  Level level_of_state() const override;
  members::LevelRaiser::View view() const override;
  void catch_up(Done done) override;
  void propose(Level level, Done done) override;

  std::optional<members::MemberBehind> member_behind() const;
  // `done` runs when the mark is durable.
  void mark_directory(Level level, std::function<void()> done);

  const Parts parts_;
  std::optional<members::LevelRaiser> raiser_;
};

}  // namespace rkv::daemon
