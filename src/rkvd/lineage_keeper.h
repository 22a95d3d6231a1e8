#pragma once

#include <map>
#include <memory>

#include "base/env/timer.h"
#include "base/log.h"
#include "model/cluster/lineage.h"
#include "os/net/loop_timers.h"
#include "rkvd/node.h"
#include "rpc/channel.h"
#include "server/datadir/replica_data.h"
#include "server/peers/meetings.h"
#include "server/peers/peer_service.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"

namespace rkv::daemon {

// Knows the lineage of this replica, and learns former ids from its peers. It also asks each peer
// that does not meet this replica whether the cluster has left it behind. That call goes to the
// client port, because a peer port takes only the hosts of members. For the loop's thread.
class LineageKeeper {
 public:
  // All of them outlive the object.
  struct Parts {
    const Node::Environment& node;
    datadir::ReplicaData& data;
    const replica::Manager& manager;
    peers::Meetings& meetings;
    peers::Peers& peers;
    peers::PeerService& peer_service;
  };

  explicit LineageKeeper(const Parts& parts);

  Lineage lineage() const;
  // To be called when a peer is up.
  void learn_from(ReplicaId peer);

 private:
  struct Question {
    TimePoint next_at;                      // kNever while it has no answer
    std::unique_ptr<rpc::Channel> channel;  // is destroyed first, which ends its call
  };

  void look_at_peers();
  void ask(const ReplicaAddress& peer, Question& question);
  void judge(const Lineage& of_peer);

  const Parts parts_;
  FormerIds former_ = parts_.data.former_ids;
  NullLogger no_log_;
  net::LoopTimers timers_{parts_.node.loop};
  env::Timer timer_{timers_};
  std::map<ReplicaId, Question> questions_;
};

}  // namespace rkv::daemon
