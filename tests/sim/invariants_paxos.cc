#include "sim/invariants_paxos.h"

#include <variant>

namespace rkv::sim {

void PaxosInvariants::durable(ReplicaId replica, const LogBatch& batch) {
  votes.durable(replica, decode(batch));
}

void PaxosInvariants::decides(ReplicaId replica, const protocol::Effect& effect, TimePoint now) {
  roles.decides(replica, effect, now);
  const auto* const send = std::get_if<protocol::Send>(&effect);
  if (send != nullptr && send->message->tag() == paxos::kAccept)
    check_proposal(replica, paxos::as<paxos::Accept>(*send->message));
  const auto* const apply = std::get_if<protocol::Apply>(&effect);
  if (apply == nullptr) return;
  states.applies(replica, apply->position, apply->command);
  votes.applied(replica, apply->position);
}

// A chosen slot that the leader has not seen may hold a member list, which would end its ballot.
void PaxosInvariants::check_proposal(ReplicaId leader, const paxos::Accept& accept) {
  if (accept.values.empty() || states.applied_by(leader) >= accept.chosen) return;
  violation_.report(
      "a leader learns before it proposes",
      name_of(leader) + " proposes without the value of slot " + std::to_string(accept.chosen));
}

std::string PaxosInvariants::lacks(ReplicaId /*replica*/, Position applied) const {
  const paxos::Slot chosen = votes.chosen_prefix();
  return applied < chosen ? "has not applied slot " + std::to_string(chosen) : std::string();
}

void PaxosInvariants::count(Counters& counters) const {
  counters.elections += messages.elections();
  counters.slots_chosen += votes.chosen_count();
  counters.expiries += states.leases().expiries();
  counters.void_expiries += states.leases().void_expiries();
}

}  // namespace rkv::sim
