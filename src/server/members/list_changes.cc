#include "server/members/list_changes.h"

#include <string>

namespace rkv::members {

ListChanges::ListChanges(ListEnvironment environment)
    : environment_(std::move(environment)),
      // No log is kept for the receiver: the ChangeSender notes what it needs. The sooner it has
      // the state, the less that is, so the rate has no limit.
      state_sender_(environment_.source, [](TimePoint) {}, environment_.timers, environment_.logger,
                    {}),
      change_sender_(environment_),
      keeper_(environment_),
      driver_(environment_, keeper_, change_sender_,
              [this](ReplicaId replica) { state_sender_.done_with(replica); }) {
  const Member* const self = in_force().list.find(environment_.cluster.self);
  if (self != nullptr && !self->votes) newcomer_.emplace(environment_, keeper_);
}

void ListChanges::after_turn() {
  keeper_.follow();
  driver_.follow();
  change_sender_.keep_for(in_force().list);
}

Status ListChanges::check_has_leader() const {
  return needs("paxos", "a leader", "every replica takes writes", environment_.cluster);
}

Status ListChanges::check(const MemberList& next) const {
  const ReplicaId coordinator = environment_.cluster.coordinator;
  if (coordinator != ReplicaId{} && next.find(coordinator) == nullptr) {
    return Status::invalid("all writes go through " + name_of(coordinator) +
                           ": first start all replicas with another --coordinator, or none");
  }
  if (next.find(environment_.cluster.self) != nullptr) return {};
  return Status::unavailable(name_of(environment_.cluster.self) +
                             " cannot confirm its own removal: ask another member");
}

void ListChanges::propose(Proposal proposal, Done done) {
  const bool is_absent = proposal.moved != ReplicaId{} && !environment_.peers.is_up(proposal.moved);
  driver_.begin({std::move(proposal.next), proposal.lost, is_absent ? proposal.moved : ReplicaId{}},
                std::move(done));
}

}  // namespace rkv::members
