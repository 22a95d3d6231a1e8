#pragma once

#include <map>

#include "base/ids.h"
#include "base/time.h"
#include "replication/paxos/paxos_context.h"

namespace rkv::paxos {

// Which replicas this one can call, and which of them it refuses as a leader for that reason.
// Followers call their leader for writes, reads and missed values. A leader that can call them but
// cannot be called would keep its majority, and serve only its own clients. "Liveness" in
// PROTOCOL.txt has the rules. A refusal is like a lost message, so safety does not depend on it.
class Reach {
 public:
  explicit Reach(const Context& context) : context_(context) {}

  // No peer can be called yet.
  void start();
  void peer_is_up(ReplicaId peer, bool up);
  // Some replica leads: this one, or one that has sent an Accept.
  void saw_leader() { leaderless_since_ = context_.now; }

  // Whether to refuse a PreVote of this candidate. If the refusals have brought no other leader,
  // this call ends them for a while.
  bool refuses_candidate(ReplicaId candidate);
  // Whether to refuse an Accept of this leader.
  bool refuses_leader(ReplicaId leader);
  // The leader that was refused a moment ago, or no replica.
  ReplicaId refused_leader() const;

 private:
  bool refuses(ReplicaId peer) const;
  bool reaches_majority() const;

  const Context& context_;
  TimePoint started_at_;
  // kNever: the peer is up. A peer that is missing here has been down since the start.
  std::map<ReplicaId, TimePoint> down_since_;
  TimePoint leaderless_since_;  // also begins again when a peer comes up
  TimePoint refuses_nobody_until_ = kLongAgo;
  ReplicaId refused_leader_;
  TimePoint refused_at_ = kLongAgo;
};

}  // namespace rkv::paxos
