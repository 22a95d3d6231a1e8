// The part of Paxos that stops and restarts its roles.

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "replication/paxos/paxos.h"
#include "replication/paxos/paxos_recovery.h"

namespace rkv::paxos {
namespace {

constexpr std::string_view kAcceptor = "acceptor";
constexpr std::string_view kProposer = "proposer";
constexpr std::string_view kLearner = "learner";

}  // namespace

std::vector<std::string_view> Paxos::roles() const { return {kAcceptor, kProposer, kLearner}; }

void Paxos::stop_role(std::string_view role, TimePoint now, protocol::Effects& effects) {
  context_.now = now;
  context_.effects = &effects;
  if (is_state_lost_ && role == kLearner) return;  // it is stopped already
  if (role == kAcceptor) {
    // A candidate needs its own promise. A leader has used it already, and goes on with the votes
    // of the others.
    if (elector_.is_campaigning()) elector_.abandon_campaign();
    acceptor_.stop();
    return;
  }
  // A replica that cannot propose, or cannot learn the values that it should serve, must not lead.
  if (leadership_ != nullptr) step_down("its proposer or its learner was stopped");
  if (role == kProposer) {
    elector_.stop();
  } else {
    RKV_CHECK(role == kLearner, "it is a role of roles()");
    if (elector_.is_campaigning()) elector_.abandon_campaign();
    learner_.stop();
  }
}

void Paxos::start_role(std::string_view role, protocol::Recovery&& recovery, TimePoint now,
                       protocol::Effects& effects) {
  context_.now = now;
  context_.effects = &effects;
  if (is_state_lost_ && role == kLearner) return;  // it waits for a state
  if (role == kAcceptor) {
    start_acceptor(std::move(recovery));
  } else if (role == kProposer) {
    elector_.start();
  } else {
    RKV_CHECK(role == kLearner, "it is a role of roles()");
    start_learner(std::move(recovery));
  }
}

void Paxos::start_acceptor(protocol::Recovery recovery) {
  recovery.applied = learner_.learned();
  RecoveredRoles roles = recover_roles(recovery);
  acceptor_.recover(roles.hard_state.promised, std::move(roles.votes), roles.lost_up_to,
                    context_.now);
  elector_.saw(acceptor_.promised());
  if (leadership_ != nullptr) leadership_->vote_for_open_slots();
}

// The values that the learner kept are in the log, or wait in chosen_records. Up to the last value
// that it handed over, the last record of each slot that was not truncated has the chosen value.
// This holds even if the hard state on disk is older.
void Paxos::start_learner(protocol::Recovery recovery) {
  RKV_CHECK(recovery.applied <= learner_.learned(), "every applied slot was learned");
  recovery.applied = learner_.learned();
  std::vector<LogRecord>& records = recovery.log.records;
  records.insert(records.end(), context_.chosen_records.begin(), context_.chosen_records.end());
  HardState hard_state = decode_hard_state(recovery.log.hard_state).value_or(HardState());
  hard_state.truncated = std::max(hard_state.truncated, learner_.truncated());
  recovery.log.hard_state = encode_hard_state(hard_state);
  RecoveredRoles roles = recover_roles(recovery);
  learner_.recover(recovery.applied, std::move(roles.kept));
  for (Value& value : roles.to_apply) learner_.learn(std::move(value));
  apply_learned();
}

}  // namespace rkv::paxos
