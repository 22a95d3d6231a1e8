#include "replication/paxos/elector.h"

#include <algorithm>
#include <utility>

#include "model/cluster/cluster.h"

namespace rkv::paxos {
namespace {

constexpr std::int64_t kElectionsOfOthers = 5;  // for which a leader that has failed stands back
constexpr std::int64_t kElectionsForLease = 3;  // for which a candidate awaits the end of a lease

}  // namespace

void Elector::start() {
  reason_ = "it has heard of no leader since its start";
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

// Phase 1 needs a sync at each voter, so it gets more time than a heartbeat.
void Elector::wait_for_promises() {
  wait_again();
  campaign_at_ = campaign_at_ + context_.options.election_max;
}

void Elector::has_promised(const Ballot& ballot) {
  saw(ballot);
  if (is_campaigning()) abandon_campaign();
  last_leader_ = {};
  incumbent_.heard(ballot);
  wait_for_promises();
}

void Elector::heard_from_leader(const Ballot& ballot) {
  saw(ballot);
  if (is_campaigning()) abandon_campaign();
  // The first leader after a member list hands over. That need not be the one that made the list.
  const bool may_be_first = context_.learner.learned() == context_.members.slot;
  if (may_be_first && ballot.replica != wanted_) wanted_after_ = ballot.replica;
  if (ballot.replica != wanted_after_) wanted_ = {};
  would_fail_again_ = false;
  leader_ballot_ = ballot;
  last_leader_ = ballot.replica;
  incumbent_.heard(ballot);
  wait_again();
}

void Elector::peer_is_down(ReplicaId peer, const std::string& reason) {
  pre_votes_.erase(peer);
  if (peer == leader()) leader_ballot_ = Ballot{};
  if (peer != incumbent_.replica()) return;
  leave_incumbent(reason);
  campaign_soon();
}

void Elector::peer_is_suspected(ReplicaId peer) {
  if (peer == incumbent_.replica()) campaign_soon();
}

void Elector::inquiry_ended(const Outgoing& outgoing, const Ballot& held) {
  if (!incumbent_.end_inquiry(outgoing)) return;
  const bool is_unheard = outgoing.ballot == leader_ballot_ &&
                          outgoing.sent_at - incumbent_.heard_at() > context_.options.unheard_max;
  if (held == outgoing.ballot && !is_unheard) return;
  leave_incumbent(name_of(outgoing.to) + " has given up its ballot, or cannot call this replica");
}

void Elector::leave_incumbent(std::string reason) {
  incumbent_.forget();
  if (!is_campaigning()) reason_ = std::move(reason);
}

void Elector::campaign_soon() {
  const Options& options = context_.options;
  const auto spread = static_cast<std::uint64_t>((options.election_max - options.election_min).ns);
  const Duration extra{static_cast<std::int64_t>(random_.below(spread / 2 + 1))};
  const TimePoint free_at = std::max(context_.now, context_.acceptor.bound_until());
  campaign_at_ = std::min(campaign_at_, free_at + extra);
}

void Elector::has_stepped_down(Campaign next, const std::string& reason) {
  would_fail_again_ = next == Campaign::kAfterTheOthers;
  reason_ = "it has stepped down: " + reason;
  abandon_campaign();
  leader_ballot_ = Ballot{};
  if (next == Campaign::kAtOnce) {
    campaign_at_ = context_.now;
    // The leader before this one may have made a ballot that came to nothing. It stays the reserve.
    if (highest_.replica == reserve_) last_leader_ = reserve_;
  }
  if (next == Campaign::kAfterTheOthers) {
    campaign_at_ = campaign_at_ + context_.options.election_max * kElectionsOfOthers;
  }
}

void Elector::members_have_changed(ReplicaId wanted) {
  if (is_campaigning()) abandon_campaign();
  wanted_ = wanted;
  wanted_after_ = leader();
  if (leader() != ReplicaId{} && !context_.quorum.contains(leader())) {
    peer_is_down(leader(), name_of(leader()) + " has no vote any more");
  }
}

bool Elector::is_rival(ReplicaId candidate) const {
  return (incumbent_.is_trusted() && candidate != incumbent_.replica()) ||
         hopeful_ballot() != Ballot{};
}

// Whether another replica would be the better leader.
bool Elector::makes_way() const {
  const bool wants_other = wanted_ != ReplicaId{} && wanted_ != context_.options.self;
  return wants_other || context_.is_full() || would_fail_again_;
}

// For a replica that makes way. Its later timer gives the others no head start if links or disks
// are slow. So each voter that is up gets some of its round trips to begin phase 1. A voter that
// has begun it becomes the incumbent.
bool Elector::may_go_ahead(const Outgoing& outgoing, const PreVoteAnswerFields& answer) {
  constexpr std::int64_t kRoundTrips = 3;  // for an inquiry and two pre-votes
  if (!answer.granted && answer.promised.replica == outgoing.to &&
      answer.promised > std::max(context_.acceptor.promised(), made_way_for_)) {
    made_way_for_ = answer.promised;
    incumbent_.heard(answer.promised);
    abandon_campaign();
    return false;
  }
  const Duration head_start = context_.options.election_min + (outgoing.sent_at - asking_since_);
  if (head_start >= (context_.now - outgoing.sent_at) * kRoundTrips) {
    had_their_turn_.insert(outgoing.to);
  }
  return std::ranges::all_of(context_.quorum.members(), [this](ReplicaId voter) {
    return had_their_turn_.contains(voter) || context_.health_of(voter) != Health::kUp;
  });
}

Ballot Elector::hopeful_ballot() const {
  if (stage_ != Stage::kPreparing) return {};
  std::size_t possible = 1;
  for (const auto& [voter, response] : responses_) {
    const bool may_come = response == Response::kAwaited && context_.is_up(voter);
    if (may_come || response == Response::kPromised) ++possible;
  }
  return possible >= context_.quorum.majority() ? ballot_ : Ballot{};
}

void Elector::saw(const Ballot& ballot) { highest_ = std::max(highest_, ballot); }

void Elector::abandon_campaign() {
  stage_ = Stage::kFollowing;
  proposer_.reset();
  own_promise_sync_.reset();
  wait_again();
}

void Elector::tick() {
  incumbent_.tick();
  if (context_.now < campaign_at_) return;
  if (hopeful_ballot() != Ballot{}) return prepare_again();
  if (stage_ == Stage::kPreparing) reason_ = "its last ballot has found no majority";
  if (const ReplicaId incumbent = incumbent_.replica(); incumbent != ReplicaId{}) {
    if (!context_.is_up(incumbent)) {
      leave_incumbent(name_of(incumbent) + " is silent, and cannot be called");
    } else if (!incumbent_.is_trusted()) {
      reason_ = name_of(incumbent) + " is silent, although all answers were quick before";
    }
  }
  // A suspected leader stays the leader until a majority agrees.
  if (leader_ballot_ != incumbent_.ballot()) leader_ballot_ = Ballot{};
  // An answer counts however late it comes, so the question is only repeated.
  if (stage_ != Stage::kAsking) {
    asking_since_ = context_.now;
    pre_votes_.clear();
    had_their_turn_.clear();
    best_chosen_ = context_.learner.learned();
    best_truncated_ = 0;
  }
  abandon_campaign();
  if (may_ask() && !incumbent_.is_trusted()) ask();
}

// A replica without a vote asks too, because the answers tell what is chosen. There may be a member
// list that gives it a vote, and the leader that made this change may have none any more.
void Elector::ask() {
  ballot_ = {highest_.round + 1, context_.options.self};
  if (context_.is_voter()) {
    std::string why;
    if (!context_.acceptor.would_promise(ballot_, context_.now, &why)) return;
    stage_ = Stage::kAsking;
    if (context_.quorum.majority() == 1) return prepare();
  }
  const auto message =
      std::make_shared<PreVote>(PreVoteFields{ballot_}, protocol::Urgency::kUrgent);
  context_.for_each_peer([this, &message](ReplicaId peer) {
    context_.send(message, {kPreVote, peer, ballot_, context_.now});
  });
}

void Elector::answered(const Outgoing& outgoing, const PreVoteAnswerFields& answer) {
  saw(answer.promised);
  if (stage_ != Stage::kAsking || outgoing.sent_at < asking_since_) return;
  if (incumbent_.is_trusted()) return abandon_campaign();  // the suspicion has ended
  if (!context_.quorum.contains(outgoing.to)) return;      // not any more
  pre_votes_.erase(outgoing.to);
  if (answer.granted) pre_votes_.insert(outgoing.to);
  if (answer.granted && answer.chosen > best_chosen_) {
    best_chosen_ = answer.chosen;
    best_truncated_ = answer.truncated;
  }
  if (makes_way() && !may_go_ahead(outgoing, answer)) return;
  if (pre_votes_.size() + 1 < context_.quorum.majority()) return;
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
  prepared_at_ = context_.now;
  incumbent_.forget();
  leader_ballot_ = Ballot{};
  wait_for_promises();
  proposer_ = std::make_unique<Proposer>(context_.options, context_.quorum, ballot_);
  // This ballot may be sent when the replica's own promise of it is durable. Only then is it
  // certain that the replica will not make the same ballot again after a crash.
  own_promise_sync_ = context_.acceptor_sync();
  responses_.clear();
  reserve_ = choose_reserve();
  waits_for_lease_ = false;
  context_.for_each_peer([this](ReplicaId voter) {
    responses_[voter] = Response::kAwaited;
    if (voter != reserve_) send_prepare(voter);
  });
}

// The promise of a leader that has given up carries all its open values. They may fill its link
// already, and the promise would hold up its other answers.
ReplicaId Elector::choose_reserve() const {
  if (context_.health_of(last_leader_) != Health::kUp || wanted_ != ReplicaId{}) return {};
  std::size_t others = 1;
  context_.for_each_peer([this, &others](ReplicaId voter) {
    if (voter != last_leader_ && context_.health_of(voter) == Health::kUp) ++others;
  });
  const bool is_spare =
      context_.quorum.contains(last_leader_) && others >= context_.quorum.majority();
  return is_spare ? last_leader_ : ReplicaId{};
}

void Elector::ask_reserve() {
  if (reserve_ != ReplicaId{}) send_prepare(std::exchange(reserve_, {}));
}

void Elector::send_prepare(ReplicaId voter) {
  context_.send(std::make_shared<Prepare>(PrepareFields{ballot_}),
                {kPrepare, voter, ballot_, context_.now}, own_promise_sync_.value_or(0));
}

// A voter may have refused only for the rest of a lease, while the awaited one has a stalled disk.
// A second Prepare gives no hope: otherwise refusals would keep the campaign alive.
void Elector::prepare_again() {
  wait_again();
  if (!std::exchange(waits_for_lease_, false)) ask_reserve();
  for (auto& [voter, response] : responses_) {
    if (response != Response::kRefused || !context_.is_up(voter)) continue;
    response = Response::kAskedAgain;
    send_prepare(voter);
  }
}

void Elector::prepare_failed(const Outgoing& outgoing) {
  if (stage_ != Stage::kPreparing || outgoing.ballot != ballot_) return;
  responses_[outgoing.to] = Response::kRefused;
  ask_reserve();
}

void Elector::answered(const Outgoing& outgoing, const PromiseFields& answer) {
  saw(answer.promised);
  if (stage_ != Stage::kPreparing || outgoing.ballot != ballot_) return;
  responses_[outgoing.to] = answer.granted ? Response::kPromised : Response::kRefused;
  if (answer.granted) {
    if (!proposer_->has_majority()) {
      proposer_->add_promise(outgoing.to, answer.chosen, answer.accepted);
    }
  } else if (answer.promised > ballot_) {
    abandon_campaign();
  } else if (reserve_ != ReplicaId{} && answer.promised.replica == reserve_ &&
             context_.now - prepared_at_ < context_.options.election_max * kElectionsForLease) {
    // A full link has delayed the last heartbeats to this voter, so its lease ends later.
    waits_for_lease_ = true;
    wait_again();
  } else {
    ask_reserve();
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
  last_leader_ = {};
  if (wanted_ == context_.options.self) wanted_ = {};
  return won;
}

}  // namespace rkv::paxos
