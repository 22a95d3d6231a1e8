#pragma once

#include <map>
#include <set>
#include <vector>

#include "base/env/timer.h"
#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "model/cluster/cluster.h"
#include "server/peers/peers.h"

namespace rkv::daemon {

// What /readyz needs beyond a read. A rollout stops the next replica when this one is ready, and
// the quorum may then need any two of the others. So a replica that has just started is ready only
// when all voters that serve have reached it. A member without a vote is never ready. For the
// loop's thread.
class Readiness {
 public:
  // The longest wait for a voter that no peer has as up. It outlasts caches of names.
  static constexpr Duration kWaitForDown = seconds(60);

  // The references must outlive the object.
  Readiness(const Cluster& cluster, peers::Peers& peers, env::Timers& timers);

  // kUnavailable, with a reason for people.
  Status check();

 private:
  std::vector<ReplicaId> awaited() const;
  void ask_peers();

  const Cluster& cluster_;
  peers::Peers& peers_;
  env::Timers& timers_;
  const TimePoint began_ = timers_.now();
  bool is_reached_ = false;                         // then it stays so
  std::map<ReplicaId, std::set<ReplicaId>> up_at_;  // by peer: those that it has as up
  std::set<ReplicaId> asked_;                       // peers that have not answered yet
  env::Timer timer_{timers_};
};

}  // namespace rkv::daemon
