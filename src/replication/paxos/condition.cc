// The part of Paxos that describes the replica: whether it can serve, why not, and its role.

#include <algorithm>
#include <string>

#include "model/cluster/reasons.h"
#include "replication/paxos/paxos.h"

namespace rkv::paxos {
namespace {

constexpr Duration kInTouchMin = seconds(1);  // protocol::Role::in_touch_until
constexpr const char* kBehindEveryLog =
    "this replica has missed writes that no other one keeps in its log any more";
constexpr const char* kStateIsLost = "the state of this replica was damaged and is gone";
constexpr const char* kTooFullToCatchUp =
    "this replica has no room to catch up, so deletes do not reach it: see docs/operating.txt";

}  // namespace

TimePoint Paxos::hope_ends_at() const {
  return leaderless_since_ + std::max(options_.leaderless_max, options_.election_max * 2);
}

bool Paxos::has_no_hope() const {
  return leaderless_since_ != kNever && context_.now >= hope_ends_at();
}

// Whether a client's request would wait here in vain.
bool Paxos::is_useless() const {
  return is_state_lost_ || catch_up_.is_behind_every_log() || context_.is_too_full_to_catch_up() ||
         has_no_hope();
}

std::string Paxos::why_waiting() const {
  if (is_state_lost_) return kStateIsLost;
  if (catch_up_.is_behind_every_log()) return kBehindEveryLog;
  if (context_.is_too_full_to_catch_up()) return kTooFullToCatchUp;
  if (leadership_ != nullptr) {
    return leadership_->is_serving()
               ? kNoMajorityInTime
               : "the new leader has not learned yet all values chosen before it";
  }
  if (const ReplicaId refused = reach_.refused_leader(); refused != ReplicaId{}) {
    return "the leader, replica " + std::to_string(refused.value) +
           ", cannot be called from here: check its address and the firewall";
  }
  if (elector_.leader() == ReplicaId{}) {
    return "there is no leader: a majority of the replicas must be reachable to elect one";
  }
  return "the leader, replica " + std::to_string(elector_.leader().value) +
         ", has not answered in time";
}

// Whether there is no leader, and this replica cannot be one because it lacks chosen values that no
// log within reach has.
bool Paxos::could_not_lead() const {
  return elector_.leader() == ReplicaId{} && elector_.is_behind() && catch_up_.needs_state();
}

protocol::Role Paxos::role() const {
  protocol::Role role{"follower", elector_.leader(), {}, !context_.is_full()};
  const Duration silence_max = std::max(kInTouchMin, options_.election_min);
  if (leadership_ != nullptr) {
    role.name = "leader";
    role.leader = options_.self;
    if (context_.quorum.size() > 1) role.in_touch_until = leadership_->followed_at() + silence_max;
  } else {
    role.in_touch_until = elector_.leader_heard_at() + silence_max;
  }
  if (elector_.is_campaigning()) {
    role.name = "candidate";
    role.campaign_reason = elector_.reason();
  }
  role.needs_state = needs_state();
  role.lags = !learner_.is_running() || learner_.known_chosen() > learner_.learned();
  // What is truncated comes with the new state, and the log has the rest.
  role.state_above = learner_.learned();
  if (is_state_lost_) role.state_above = std::max<Slot>(learner_.truncated(), 1) - 1;
  if (is_state_lost_) {
    role.problem = kStateIsLost;
  } else if (catch_up_.is_behind_every_log() || could_not_lead()) {
    role.problem = kBehindEveryLog;
  } else if (acceptor_.lost_up_to()) {
    role.problem =
        "the log is damaged; this replica does not vote until it has fetched what it lost";
  } else if (!context_.log_has_room) {
    role.problem = full_disk_problem();
    if (context_.is_too_full_to_catch_up()) role.problem.append("; ").append(kTooFullToCatchUp);
  }
  return role;
}

Paxos::View Paxos::view() const {
  View view;
  view.leading = leadership_ != nullptr;
  view.serving = view.leading && leadership_->is_serving();
  view.ballot = view.leading ? leadership_->ballot() : elector_.leader_ballot();
  view.promised = acceptor_.promised();
  view.chosen = learner_.known_chosen();
  view.applied = learner_.learned();
  view.synced = synced_;
  view.truncated = learner_.truncated();
  view.elections = elections_;
  view.stepped_down_because = stepped_down_because_;
  view.elected_at = elected_at_;
  view.needs_state = needs_state();
  if (view.serving) view.lease_until = leadership_->lease_until();
  return view;
}

}  // namespace rkv::paxos
