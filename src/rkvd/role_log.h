#pragma once

#include <string>

#include "base/ids.h"
#include "base/log.h"
#include "replication/paxos/paxos.h"
#include "replication/protocol/protocol.h"

namespace rkv::daemon {

// Logs changes of a replica's role that concern an operator. For one thread.
class RoleLog {
 public:
  explicit RoleLog(Logger& logger) : logger_(logger) {}

  // A problem that needs an operator, and its end.
  void log_problem(const protocol::Role& role);
  // Why this replica has begun an election.
  void log_campaign(const protocol::Role& role);
  // A new leader, and why `self` does not lead any more. `role` is the present role of `paxos`.
  void log_leader(const protocol::Role& role, const paxos::Paxos& paxos, ReplicaId self);
  // The one that was logged last.
  ReplicaId leader() const { return leader_; }

 private:
  Logger& logger_;
  std::string problem_;          // the one logged last, or empty after its end
  std::string campaign_reason_;  // the one logged last, or empty after the election
  ReplicaId leader_;             // the one logged last
};

}  // namespace rkv::daemon
