#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/time.h"
#include "replication/protocol/effect.h"
#include "sim/violation.h"

namespace rkv::sim {

// The roles of each replica that were stopped on purpose. Checks the decisions of the replica
// meanwhile:
// - a stopped acceptor promises nothing, votes for nothing, does not report a promise, and writes
//   nothing to the log;
// - a stopped proposer does not ask for promises or votes;
// - a stopped learner applies nothing, and sends no chosen values.
// An acceptor that starts again grants no pre-vote or promise for one lease, by its own clock.
class Roles {
 public:
  // `violation` must outlive the object.
  explicit Roles(Violation& violation) : violation_(violation) {}

  // All roles of the replica run.
  void process_started(ReplicaId replica) {
    stopped_[replica].clear();
    silent_until_.erase(replica);
  }
  void stopped(ReplicaId replica, std::string_view role) { stopped_[replica].emplace(role); }
  void started(ReplicaId replica, std::string_view role, TimePoint now);
  // The replica has decided on this effect.
  void decides(ReplicaId replica, const protocol::Effect& effect, TimePoint now);

 private:
  using Names = std::set<std::string, std::less<>>;

  void fail(ReplicaId replica, std::string_view role, const std::string& what);

  Violation& violation_;
  std::map<ReplicaId, Names> stopped_;
  std::map<ReplicaId, TimePoint> silent_until_;  // of the acceptors that have started again
};

}  // namespace rkv::sim
