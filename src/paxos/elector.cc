#include "paxos/elector.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rkv::paxos {

void Elector::start() {
  is_stopped_ = false;
  highest_ = context_.acceptor.promised();
  leader_ballot_ = Ballot{};
  wait_again();
}

void Elector::stop() {
  abandon_campaign();
  leader_ballot_ = Ballot{};
  highest_ = Ballot{};
  is_behind_ = false;
  is_stopped_ = true;
}

// A random time, so that two replicas seldom campaign at once.
void Elector::wait_again() {
  const Options& options = context_.options;
  const auto spread = static_cast<std::uint64_t>((options.election_max - options.election_min).ns);
  const Duration extra{static_cast<std::int64_t>(random_.below(spread + 1))};
  campaign_at_ = context_.now + options.election_min + extra;
  if (wanted_ == options.self) {
    // The leases of the others end a little later than that of this replica.
    campaign_at_ = std::max(context_.now, context_.acceptor.bound_until()) + options.heartbeat;
  } else if (wanted_ != ReplicaId{}) {
    campaign_at_ = campaign_at_ + options.election_max;
  }
  // Replicas that have room should lead: this one waits longer.
  if (context_.is_full()) campaign_at_ = campaign_at_ + options.election_max;
}

// Promises wait for the disks, behind earlier writes. A new campaign would wait there too, and make
// the promises of the first one worthless.
void Elector::wait_for_promises() {
  wait_again();
  campaign_at_ = campaign_at_ + context_.options.election_max;
}

void Elector::has_promised(const Ballot& ballot) {
  saw(ballot);
  if (is_campaigning()) abandon_campaign();
  wait_for_promises();
}

void Elector::heard_from_leader(const Ballot& ballot) {
  saw(ballot);
  if (is_campaigning()) abandon_campaign();
  if (ballot.replica != wanted_after_) wanted_ = {};
  leader_ballot_ = ballot;
  may_wait_after_pause_ = true;
  wait_again();
}

void Elector::leader_is_gone() {
  leader_ballot_ = Ballot{};
  const Options& options = context_.options;
  const auto spread = static_cast<std::uint64_t>((options.election_max - options.election_min).ns);
  const Duration extra{static_cast<std::int64_t>(random_.below(spread / 2 + 1))};
  const TimePoint free_at = std::max(context_.now, context_.acceptor.bound_until());
  campaign_at_ = std::min(campaign_at_, free_at + extra);
}

void Elector::has_stepped_down(Campaign next) {
  constexpr std::int64_t kElectionsOfOthers = 5;
  abandon_campaign();
  leader_ballot_ = Ballot{};
  if (next == Campaign::kAtOnce) campaign_at_ = context_.now;
  if (next == Campaign::kAfterTheOthers) {
    campaign_at_ = campaign_at_ + context_.options.election_max * kElectionsOfOthers;
  }
}

void Elector::members_have_changed(ReplicaId wanted) {
  if (is_campaigning()) abandon_campaign();
  wanted_ = wanted;
  wanted_after_ = leader();
  if (leader() != ReplicaId{} && !context_.quorum.contains(leader())) leader_is_gone();
}

void Elector::saw(const Ballot& ballot) { highest_ = std::max(highest_, ballot); }

void Elector::abandon_campaign() {
  stage_ = Stage::kFollowing;
  proposer_.reset();
  own_promise_sync_.reset();
  wait_again();
}

void Elector::tick() {
  if (context_.now < campaign_at_) return;
  // The leader may have been paused together with this replica, as on a shared host.
  const bool was_paused = context_.now - campaign_at_ > context_.options.late_max;
  if (std::exchange(may_wait_after_pause_, false) && was_paused && leader() != ReplicaId{}) {
    wait_again();
    return;
  }
  abandon_campaign();
  leader_ballot_ = Ballot{};
  if (may_ask()) ask();
}

// A replica without a vote asks too, because the answers tell what is chosen. There may be a member
// list that gives it a vote, and the leader that made this change may have none any more.
void Elector::ask() {
  ballot_ = {highest_.round + 1, context_.options.self};
  pre_votes_ = {};
  best_chosen_ = context_.learner.learned();
  best_truncated_ = 0;
  if (context_.is_voter()) {
    std::string why;
    if (!context_.acceptor.would_promise(ballot_, context_.now, &why)) return;
    stage_ = Stage::kAsking;
    pre_votes_.add(context_.quorum.index_of(context_.options.self));
    if (pre_votes_.count() >= context_.quorum.majority()) {
      prepare();
      return;
    }
  }
  const auto message =
      std::make_shared<PreVote>(PreVoteFields{ballot_}, protocol::Urgency::kUrgent);
  context_.for_each_peer([this, &message](ReplicaId peer) {
    context_.send(message, {kPreVote, peer, ballot_, context_.now, 0, 0, {}, {}});
  });
}

void Elector::answered(const Outgoing& outgoing, const PreVoteAnswerFields& answer) {
  saw(answer.promised);
  if (stage_ != Stage::kAsking || outgoing.ballot != ballot_ || !answer.granted) return;
  if (!context_.quorum.contains(outgoing.to)) return;  // not any more
  pre_votes_.add(context_.quorum.index_of(outgoing.to));
  if (answer.chosen > best_chosen_) {
    best_chosen_ = answer.chosen;
    best_truncated_ = answer.truncated;
  }
  if (pre_votes_.count() < context_.quorum.majority()) return;
  // A replica that cannot fetch the chosen values must not lead: it could never serve them.
  is_behind_ = best_truncated_ > context_.learner.learned();
  if (is_behind_) {
    abandon_campaign();
  } else {
    prepare();
  }
}

void Elector::prepare() {
  ballot_ = {highest_.round + 1, context_.options.self};
  if (!context_.acceptor.prepare(ballot_, context_.now)) {
    abandon_campaign();
    return;
  }
  saw(ballot_);
  stage_ = Stage::kPreparing;
  wait_for_promises();
  proposer_ = std::make_unique<Proposer>(context_.options, context_.quorum, ballot_);
  // This ballot may be sent when the replica's own promise of it is durable. Only then is it
  // certain that the replica will not make the same ballot again after a crash.
  own_promise_sync_ = context_.acceptor_sync();
  const auto message = std::make_shared<Prepare>(PrepareFields{ballot_});
  context_.for_each_peer([this, &message](ReplicaId peer) {
    context_.send(message, {kPrepare, peer, ballot_, context_.now, 0, 0, {}, {}},
                  *own_promise_sync_);
  });
}

void Elector::answered(const Outgoing& outgoing, const PromiseFields& answer) {
  saw(answer.promised);
  if (stage_ != Stage::kPreparing || outgoing.ballot != ballot_) return;
  if (answer.granted) {
    if (!proposer_->has_majority()) {
      proposer_->add_promise(outgoing.to, answer.chosen, answer.accepted);
    }
  } else if (answer.promised > ballot_) {
    abandon_campaign();
  }
}

void Elector::persisted(protocol::SyncPoint sync) {
  if (stage_ != Stage::kPreparing || !own_promise_sync_ || sync < *own_promise_sync_) return;
  own_promise_sync_.reset();
  if (context_.acceptor.promised() != ballot_ || proposer_->has_majority()) return;
  add_own_promise();
}

void Elector::add_own_promise() {
  std::vector<AcceptedValue> accepted;
  for (const auto& [slot, vote] : context_.acceptor.votes()) {
    accepted.push_back({slot, vote.ballot, vote.value});
  }
  proposer_->add_promise(context_.options.self, context_.learner.learned(), accepted);
}

std::unique_ptr<Proposer> Elector::take_won() {
  if (proposer_ == nullptr || !proposer_->has_majority()) return nullptr;
  std::unique_ptr<Proposer> won = std::move(proposer_);
  own_promise_sync_.reset();
  stage_ = Stage::kFollowing;
  campaign_at_ = kNever;
  leader_ballot_ = ballot_;
  if (wanted_ == context_.options.self) wanted_ = {};
  return won;
}

}  // namespace rkv::paxos
