#include "rkvd/role_log.h"

namespace rkv::daemon {

void RoleLog::log_problem(const protocol::Role& role) {
  if (role.problem == problem_) return;
  if (role.problem.empty()) {
    logger_.info("resolved: {}", problem_);
  } else {
    logger_.error("{}", role.problem);
  }
  problem_ = role.problem;
}

void RoleLog::log_campaign(const protocol::Role& role) {
  // Without a leader, one attempt may follow the other for the same reason.
  if (role.campaign_reason.empty() && role.leader == ReplicaId{}) return;
  if (role.campaign_reason == campaign_reason_) return;
  campaign_reason_ = role.campaign_reason;
  if (campaign_reason_.empty()) return;
  logger_.info("this replica asks for an election: {}", campaign_reason_);
}

void RoleLog::log_leader(const protocol::Role& role, const paxos::Paxos& paxos, ReplicaId self) {
  const paxos::Paxos::View view = paxos.view();
  const bool led = leader_ == self;
  const bool is_planned = led && (view.stepped_down_because == paxos::kMembersHaveChanged ||
                                  view.stepped_down_because == paxos::kLeaderMoves);
  if (is_planned) {
    logger_.info("{}: there will be a new leader", view.stepped_down_because);
  } else if (led) {
    logger_.warning("this replica does not lead any more: {}", view.stepped_down_because);
  }
  if (role.leader == ReplicaId{}) {
    if (!is_planned) logger_.announce(Logger::Tone::kTrouble, "there is no leader");
  } else {
    logger_.note(Logger::Tone::kPlain, fmt::format("replica {} leads", role.leader.value));
    logger_.info("the leader is replica {}, with ballot {}.{}", role.leader.value,
                 view.ballot.round, view.ballot.replica.value);
  }
  leader_ = role.leader;
}

}  // namespace rkv::daemon
