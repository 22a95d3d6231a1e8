#include "replication/paxos/paxos.h"

#include <algorithm>
#include <map>
#include <utility>
#include <variant>

#include "base/check.h"
#include "replication/paxos/paxos_recovery.h"

namespace rkv::paxos {
namespace {

// The last slot known to be chosen is logged with the next batch, or after this time. With a recent
// one, a restarted replica has less to ask others.
constexpr Duration kHardStateDelay = seconds(1);
constexpr Duration kMakeWayInterval = seconds(60);  // Context::may_make_way_at

}  // namespace

Paxos::Paxos(const Options& options)
    : options_(options),
      acceptor_(options_),
      learner_(options_),
      context_(options_, acceptor_, learner_),
      elector_(context_, options_.seed),
      reach_(context_),
      catch_up_(context_),
      old_values_(context_),
      census_(context_),
      submissions_(context_),
      reads_(context_) {
  RKV_CHECK(context_.is_voter() || options_.members.slot != 0,
            "this replica is one of the cluster's");
  RKV_CHECK(options_.lease <= options_.election_min, "no replica campaigns while a lease may hold");
}

void Paxos::recover(protocol::Recovery recovery, TimePoint now, protocol::Effects& effects) {
  context_.now = now;
  context_.effects = &effects;
  submissions_.set_incarnation(recovery.incarnation);
  // The log alone tells how this replica has voted, and which slots it knows to be chosen.
  is_state_lost_ = recovery.is_state_lost;
  if (is_state_lost_) recovery.applied = truncated_at(recovery);
  RecoveredRoles roles = recover_roles(recovery);
  logged_chosen_ = roles.hard_state.chosen;
  if (recovery.received > logged_chosen_) hard_state_due_ = now;
  learner_.recover(recovery.applied, std::move(roles.kept));
  learner_.saved(recovery.applied);
  old_values_.distrust_up_to(recovery.received);
  for (Value& value : roles.to_apply) learner_.learn(std::move(value));
  learner_.learn_up_to(roles.hard_state.chosen, Ballot{}, acceptor_);
  // After damage it has learned less. The old watermark must not be written again then.
  logged_chosen_ = std::min(logged_chosen_, learner_.learned());
  acceptor_.recover(roles.hard_state.promised, std::move(roles.votes), roles.lost_up_to, now);
  acceptor_.forget(learner_.learned());
  synced_ = acceptor_.votes().empty() ? learner_.learned() : acceptor_.votes().rbegin()->first;
  elector_.start();
  reach_.start();
  if (is_state_lost_) {
    // Nothing can be applied. So the learner stays stopped until the next start has a new state.
    learner_.take_learned([](Slot, const Value&) {});
    learner_.stop();
  }
  apply_learned();
}

void Paxos::step(protocol::Event event, TimePoint now, protocol::Effects& effects) {
  context_.now = now;
  context_.effects = &effects;
  std::visit([this](auto& it) { on(std::move(it)); }, event);
  after_event();
}

void Paxos::tick(TimePoint now, protocol::Effects& effects) {
  context_.now = now;
  context_.effects = &effects;
  if (leadership_ == nullptr) elector_.tick();
  submissions_.expire(why_waiting());
  reads_.expire(why_waiting());
  if (has_no_hope()) {
    submissions_.refuse_waiting(why_waiting());
    reads_.refuse_fresh(why_waiting());
  }
  after_event();
}

TimePoint Paxos::next_tick() const {
  TimePoint next = leadership_ != nullptr ? leadership_->next_tick() : elector_.next_tick();
  next = std::min({next, submissions_.next_tick(), reads_.next_tick(), catch_up_.next_tick(),
                   census_.next_tick()});
  if (leaderless_since_ != kNever && !has_no_hope()) next = std::min(next, hope_ends_at());
  // While the acceptor is stopped nothing is logged.
  return acceptor_.is_running() ? std::min(next, hard_state_due_) : next;
}

// The consequences of an event, before the next one is handled: this replica wins an election or
// steps down, and learned values are applied. Those that the event brought come first, because a
// member list among them ends a ballot or a campaign.
void Paxos::after_event() {
  apply_learned();
  if (leadership_ != nullptr) leadership_->follow_self();
  step_down_if_must();
  if (leadership_ == nullptr) begin_to_lead();
  if (leadership_ != nullptr) leadership_->learn();
  step_down_if_must();
  apply_learned();
  if (leadership_ != nullptr || elector_.leader() != ReplicaId{}) {
    leaderless_since_ = kNever;
  } else if (leaderless_since_ == kNever) {
    leaderless_since_ = context_.now;
  }
}

void Paxos::begin_to_lead() {
  std::unique_ptr<Proposer> won = elector_.take_won();
  if (won == nullptr) return;
  leadership_ = std::make_unique<Leadership>(context_, std::move(won), submissions_, reads_);
  note_leader(leadership_->ballot());
  catch_up_.ask_from_now_on(leadership_->most_learned());
  submissions_.requeue_unless_sent_to(leadership_->ballot());
}

void Paxos::step_down_if_must() {
  if (leadership_ == nullptr) return;
  std::string reason = leadership_->must_step_down(catch_up_.has_hope());
  if (reason.empty()) return;
  Elector::Campaign next = Elector::Campaign::kAsUsual;
  // After a silence, the higher ballot is that of an election, which must not be upset.
  if ((leadership_->is_preempted() && leadership_->is_followed_closely()) ||
      leadership_->is_over()) {
    next = Elector::Campaign::kAtOnce;
  } else if (leadership_->gets_nothing_chosen() || leadership_->has_stalled_disk()) {
    next = Elector::Campaign::kAfterTheOthers;
  }
  step_down(std::move(reason), next);
}

void Paxos::step_down(std::string reason, Elector::Campaign next) {
  stepped_down_because_ = std::move(reason);
  if (context_.is_full()) context_.may_make_way_at = context_.now + kMakeWayInterval;
  leadership_->step_down();
  leadership_.reset();
  submissions_.requeue_unless_sent_to(Ballot{});
  elector_.has_stepped_down(next, stepped_down_because_);
  reach_.saw_leader();
}

void Paxos::apply_learned() {
  acceptor_.forget(learner_.learned());
  learner_.take_learned([this](Slot slot, const Value& value) {
    const std::shared_ptr<const MemberList> list = members_of(value, options_);
    if (list != nullptr && follows(*list, context_.members, slot)) {
      change_members({slot, *list});
      context_.members_value = value;
    }
    const protocol::ProposalId proposal = submissions_.applied(value);
    context_.effects->emplace_back(protocol::Apply{slot, value.command, proposal});
    // A chosen value is durable at a majority, so the client need not wait for a sync here.
    if (proposal != 0) context_.effects->emplace_back(protocol::Finish{proposal, {}, {}, 0});
  });
}

// A new list ends every ballot and every campaign, before this replica tells anybody of the list. A
// leader campaigns again at once: the others have granted it a lease.
void Paxos::change_members(const MembersAt& members) {
  if (leadership_ != nullptr) step_down(kMembersHaveChanged, Elector::Campaign::kAtOnce);
  context_.members = members;
  context_.quorum = protocol::Quorum(members.list.voters());
  elector_.members_have_changed(members.list.leader);
}

void Paxos::flush(TimePoint now, protocol::Effects& effects) {
  context_.now = now;
  context_.effects = &effects;
  if (leadership_ != nullptr) {
    leadership_->flush();
  } else if (elector_.leader() != ReplicaId{} && elector_.leader() != options_.self) {
    submissions_.submit(elector_.leader(), elector_.leader_ballot());
    reads_.ask(elector_.leader());
  }
  reads_.allow(learner_.learned());
  catch_up_.flush();
  persist();
  if (acceptor_.is_running() && learner_.truncate(context_.log_has_room))
    effects.emplace_back(protocol::TruncateLog{learner_.log_truncated()});
  census_.flush();
}

void Paxos::note_leader(const Ballot& ballot) {
  if (ballot == last_leader_) return;
  reads_.leader_has_changed();
  catch_up_.leader_has_changed(last_leader_.replica, ballot.replica);
  last_leader_ = ballot;
  ++elections_;
  elected_at_ = context_.now;
}

// Writes nothing while the acceptor is stopped: when it starts, it must find the log as it left it.
void Paxos::persist() {
  if (!acceptor_.is_running()) return;
  const bool acceptor_changed = acceptor_.has_changed();
  const bool promise_changed = acceptor_.promise_has_changed();
  const bool has_chosen = !context_.chosen_records.empty();
  const bool writes_chosen = has_chosen && learner_.is_running();
  const bool is_hard_state_old = learner_.learned() > logged_chosen_;
  if (is_hard_state_old && hard_state_due_ == kNever)
    hard_state_due_ = context_.now + kHardStateDelay;
  if (!acceptor_changed && !writes_chosen && context_.now < hard_state_due_) return;
  LogBatch batch;
  batch.records = acceptor_.take_records();
  if (writes_chosen) {
    for (LogRecord& record : context_.take_chosen_records()) {
      batch.records.push_back(std::move(record));
    }
  }
  // Chosen values that still wait are not in the log yet.
  if (writes_chosen || !has_chosen) logged_chosen_ = learner_.learned();
  batch.hard_state =
      encode_hard_state({acceptor_.promised(), logged_chosen_, learner_.log_truncated(),
                         acceptor_.lost_up_to().value_or(0)});
  hard_state_due_ = kNever;
  const auto& votes = acceptor_.votes();
  const Slot highest = votes.empty() ? learner_.learned() : votes.rbegin()->first;
  syncing_.emplace_back(context_.this_sync(), highest);
  context_.effects->emplace_back(protocol::Persist{std::move(batch)});
  context_.persisted(acceptor_changed, promise_changed);
}

// Every batch so far: any of them may have the votes from which values were learned.
std::optional<protocol::SyncPoint> Paxos::applied_sync() const {
  if (!context_.chosen_records.empty()) return std::nullopt;
  return context_.last_sync();
}

// ---- events -------------------------------------------------------------------------------------

// Requests that would wait for a state which this replica cannot reach are refused at once: another
// replica can serve them.
void Paxos::on(protocol::Propose&& propose) {
  if (is_useless()) {
    context_.effects->emplace_back(
        protocol::Finish{propose.proposal, Status::unavailable(why_waiting()), {}, 0});
  } else {
    submissions_.add(std::move(propose));
  }
}

void Paxos::on(const protocol::Read& read) {
  if (is_useless()) {
    context_.effects->emplace_back(
        protocol::RefuseRead{read.read, Status::unavailable(why_waiting())});
  } else {
    reads_.add(read.read);
  }
}

void Paxos::on(const protocol::PeerUp& up) {
  context_.peer_health[up.peer] = Health::kUp;
  reach_.peer_is_up(up.peer, true);
  if (leadership_ != nullptr) leadership_->peer_is_up(up.peer, true);
}

void Paxos::on(const protocol::PeerDown& down) {
  context_.peer_health.erase(down.peer);
  reach_.peer_is_up(down.peer, false);
  if (leadership_ != nullptr) {
    leadership_->peer_is_up(down.peer, false);
  } else {
    elector_.peer_is_down(down.peer, down.reason);
  }
}

void Paxos::on(const protocol::PeerSuspected& suspected) {
  if (!context_.is_up(suspected.peer)) return;
  context_.peer_health[suspected.peer] = suspected.is_suspected ? Health::kSuspected : Health::kUp;
  if (suspected.is_suspected) elector_.peer_is_suspected(suspected.peer);
}

void Paxos::on(const protocol::Persisted& persisted) {
  while (!syncing_.empty() && syncing_.front().first <= persisted.sync) {
    synced_ = std::max(synced_, syncing_.front().second);
    syncing_.pop_front();
  }
  elector_.persisted(persisted.sync);
  if (leadership_ != nullptr) leadership_->persisted(persisted.sync);
}

void Paxos::on(const protocol::StateSaved& saved) { learner_.saved(saved.position); }

void Paxos::on(const protocol::PeerRoom& room) {
  context_.peer_has_room[room.peer] = room.has_room;
}

void Paxos::on(const protocol::LogRoom& room) {
  context_.log_has_room = room.has_room;
  context_.log_has_room_to_free = room.has_room_to_free;
  context_.log_has_room_to_catch_up = room.has_room_to_catch_up;
  context_.backlog_since =
      room.has_backlog ? std::min(context_.backlog_since, context_.now) : kNever;
  if (room.has_backlog || leadership_ != nullptr) return;
  const auto [chosen, ballot] = std::exchange(deferred_, {});
  if (ballot == acceptor_.promised()) learner_.learn_up_to(chosen, ballot, acceptor_);
}

void Paxos::on(const protocol::Request& request) {
  const protocol::Message& message = *request.message;
  switch (message.tag()) {
    case kPreVote:
      on_pre_vote(request.from, request.call, as<PreVote>(message));
      break;
    case kPrepare:
      on_prepare(request.call, as<Prepare>(message));
      break;
    case kAccept:
      on_accept(request.from, request.call, as<Accept>(message));
      break;
    case kFetch:
      on_fetch(request.call, as<Fetch>(message));
      break;
    case kSubmit:
      on_submit(request.from, request.call, as<Submit>(message));
      break;
    case kReadIndex:
      on_read_index(request.from, request.call);
      break;
    default:
      RKV_CHECK(false, "a request of another protocol does not get here");
  }
}

void Paxos::on(const protocol::Answer& answer) {
  const Outgoing outgoing = context_.take_outgoing(answer.call);
  const protocol::Message& message = *answer.message;
  switch (outgoing.tag) {
    case kPreVote:
      elector_.answered(outgoing, as<PreVoteAnswer>(message));
      learn_up_to(outgoing.to, as<PreVoteAnswer>(message).chosen, Ballot{});
      break;
    case kPrepare:
      elector_.answered(outgoing, as<Promise>(message));
      break;
    case kAccept:
      elector_.saw(as<Accepted>(message).promised);
      if (leadership_ != nullptr) leadership_->answered(outgoing, as<Accepted>(message));
      break;
    case kFetch:
      if (Census::has_sent(outgoing)) return census_.answered(as<Fetched>(message));
      catch_up_.answered(outgoing, as<Fetched>(message));
      break;
    case kSubmit:
      if (Incumbent::is_inquiry(outgoing)) {
        return elector_.inquiry_ended(outgoing, as<Submitted>(message).ballot);
      }
      submissions_.submitted(outgoing, as<Submitted>(message));
      break;
    case kReadIndex:
      reads_.answered(outgoing, as<ReadIndexAnswer>(message));
      break;
    default:
      RKV_CHECK(false, "every message that is sent is of this protocol");
  }
}

void Paxos::on(const protocol::SendFailed& failed) {
  const Outgoing outgoing = context_.take_outgoing(failed.call);
  switch (outgoing.tag) {
    case kPrepare:
      elector_.prepare_failed(outgoing);
      break;
    case kAccept:
      if (leadership_ != nullptr) leadership_->failed(outgoing);
      break;
    case kFetch:
      if (Census::has_sent(outgoing)) return census_.failed();
      catch_up_.failed(outgoing);
      break;
    case kSubmit:
      if (Incumbent::is_inquiry(outgoing)) return elector_.inquiry_ended(outgoing, Ballot{});
      submissions_.submit_failed(outgoing, failed.delivered_possible);
      break;
    case kReadIndex:
      reads_.ask_failed(outgoing);
      break;
    default:
      break;  // a PreVote is repeated in any case
  }
}

// ---- requests of other replicas -----------------------------------------------------------------

void Paxos::on_pre_vote(ReplicaId from, protocol::CallId call, const PreVote& message) {
  std::string why;
  PreVoteAnswerFields answer;
  answer.granted = acceptor_.would_promise(message.ballot, context_.now, &why) &&
                   leadership_ == nullptr && !elector_.is_rival(from) &&
                   !reach_.refuses_candidate(from);
  answer.promised = acceptor_.promised();
  answer.chosen = learner_.learned();
  answer.truncated = learner_.truncated();
  context_.respond(call, std::make_shared<PreVoteAnswer>(answer));
}

void Paxos::on_prepare(protocol::CallId call, const Prepare& message) {
  PromiseFields answer;
  answer.granted = acceptor_.prepare(message.ballot, context_.now);
  answer.promised = acceptor_.promised();
  answer.chosen = learner_.learned();
  answer.truncated = learner_.truncated();
  if (answer.granted) {
    elector_.has_promised(message.ballot);
    for (const auto& [slot, vote] : acceptor_.votes()) {
      answer.accepted.push_back({slot, vote.ballot, vote.value});
    }
  }
  context_.respond(call, std::make_shared<Promise>(std::move(answer)), context_.acceptor_sync());
}

void Paxos::on_accept(ReplicaId from, protocol::CallId call, const Accept& message) {
  // A leader that cannot be called gets the answer of a stopped acceptor: no vote and no lease. If
  // its ballot is outdated, it hears of the higher one as usual.
  if (message.ballot >= acceptor_.promised() && reach_.refuses_leader(from)) {
    context_.respond(call,
                     std::make_shared<Accepted>(AcceptedFields{0, Ballot{}, learner_.learned()}));
    return;
  }
  AcceptedFields answer;
  if (follow(message.ballot)) {
    const bool is_new = elector_.leader_ballot() != message.ballot;
    step_down_if_must();
    elector_.heard_from_leader(message.ballot);
    note_leader(message.ballot);
    if (is_new) submissions_.requeue_unless_sent_to(message.ballot);
    answer.taken = accept_values(message);
    learn_up_to(from, message.chosen, message.ballot);
  }
  answer.promised = acceptor_.promised();
  answer.chosen = learner_.learned();
  // The answer to a heartbeat does not wait for votes that are still on their way to the disk. So a
  // slow disk does not make the leader lose its majority.
  const protocol::SyncPoint after =
      message.values.empty() ? context_.promise_sync() : context_.acceptor_sync();
  context_.respond(call, std::make_shared<Accepted>(answer), after);
}

// Another replica has learned everything up to this slot. The values after those learned here were
// proposed at this ballot; none: it is not known.
void Paxos::learn_up_to(ReplicaId from, Slot chosen, const Ballot& ballot) {
  if (chosen <= learner_.learned()) return;
  // During a backlog it only notes what is chosen, since each learned value stays in memory until
  // it is applied. The acceptor soon takes no more votes, and the replica lags.
  if (context_.has_backlog() && ballot != Ballot{}) deferred_ = {chosen, ballot};
  learner_.learn_up_to(chosen, context_.has_backlog() ? Ballot{} : ballot, acceptor_);
  if (learner_.learned() < chosen) catch_up_.ask_from_now_on(from);
}

// Whether to process this leader's message. A stopped acceptor does not follow any leader. Its
// replica still uses the message for its clients and its learner, unless it has heard of a newer
// leader.
bool Paxos::follow(const Ballot& ballot) {
  if (acceptor_.is_running()) return acceptor_.follow(ballot, context_.now);
  if (ballot < elector_.leader_ballot()) return false;
  if (leadership_ != nullptr) leadership_->preempted();
  return true;
}

// Returns how many of the first values this acceptor has voted for, or knows to be chosen. It stops
// at a value for which it has no room yet. It also stops at a slot where another value is chosen:
// the leader will hear of the higher ballot that chose it.
std::uint32_t Paxos::accept_values(const Accept& message) {
  std::uint32_t taken = 0;
  if (!acceptor_.is_running()) return taken;
  for (const Value& value : message.values) {
    const Slot slot = message.first + taken;
    if (!context_.may_vote_for(value) || !learner_.may_be_chosen(slot, value)) break;
    if (!acceptor_.accept(message.ballot, slot, value, learner_.learned())) break;
    ++taken;
  }
  return taken;
}

void Paxos::on_fetch(protocol::CallId call, const Fetch& message) {
  if (old_values_.may_have(message.first)) return old_values_.answer(call, message.first);
  context_.respond(call, std::make_shared<Fetched>(catch_up_.values_from(message.first)));
}

void Paxos::on_submit(ReplicaId from, protocol::CallId call, const Submit& message) {
  if (message.values.empty()) return on_inquiry(from, call);
  SubmittedFields answer{0, elector_.leader_ballot(), "this replica does not lead"};
  if (leadership_ != nullptr) {
    leadership_->has_clients(from);
    answer = leadership_->take(message);
  }
  context_.respond(call, std::make_shared<Submitted>(std::move(answer)));
}

// A replica that gets no Accepts must not wait for this leader. It learns from pre-votes instead.
void Paxos::on_inquiry(ReplicaId from, protocol::CallId call) {
  Ballot held = elector_.is_stalled() ? Ballot{} : elector_.hopeful_ballot();
  if (context_.is_up(from) && learned_by(from).has_value()) held = leadership_->ballot();
  context_.respond(call, std::make_shared<Submitted>(SubmittedFields{0, held, {}}));
}

void Paxos::on_read_index(ReplicaId from, protocol::CallId call) {
  if (leadership_ != nullptr) {
    leadership_->has_clients(from);
    leadership_->ask_read_index(call);
  } else {
    context_.respond(call, std::make_shared<ReadIndexAnswer>(ReadIndexAnswerFields{false, 0}));
  }
}

}  // namespace rkv::paxos
