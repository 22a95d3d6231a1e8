#include "replication/twopc/twopc.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>
#include <variant>

#include "base/check.h"
#include "model/cluster/reasons.h"
#include "replication/twopc/coordinator.h"
#include "replication/twopc/participant.h"
#include "replication/twopc/submitter.h"
#include "replication/twopc/twopc_context.h"
#include "replication/twopc/twopc_recovery.h"

namespace rkv::twopc {
namespace {

constexpr std::string_view kCoordinator = "coordinator";
constexpr std::string_view kParticipant = "participant";

}  // namespace

// The parts of a replica, and which part gets which event.
class TwoPc::Parts {
 public:
  explicit Parts(const Options& options_given)
      : options(options_given),
        context(options),
        participant(context),
        coordinator(context, participant),
        submitter(context, participant) {}

  void on(protocol::Propose&& propose);
  void on(const protocol::Read& read) { participant.add_read(read.read, std::string(read.key)); }
  void on(const protocol::Checked& checked);
  void on(const protocol::Request& request);
  void on(const protocol::Answer& answer);
  void on(const protocol::SendFailed& failed);
  void on(const protocol::PeerUp& up);
  void on(const protocol::PeerDown& down);
  void on(const protocol::Persisted& persisted);
  void on(const protocol::StateSaved& saved) { context.ledger.saved(saved.position); }
  void on(const protocol::PeerSuspected& /*suspected*/) {}
  void on(const protocol::PeerRoom& /*room*/) {}
  void on(const protocol::LogRead& /*read*/) {}
  void on(const protocol::Pause& pause) { context.is_paused = pause.is_paused; }
  void on(protocol::SetMembers&& members);
  void on(const protocol::LogRoom& room) {
    context.log_has_room = room.has_room;
    context.lacks_memory = room.lacks_memory;
    context.log_has_room_to_free = room.has_room_to_free;
    context.has_backlog = room.has_backlog;
  }

  void on_submit(const protocol::Request& request);
  void on_query(const protocol::Request& request);
  void apply(Position position, const TxnPtr& transaction);
  // Continues the transactions that were granted their locks, and ends those that died.
  void settle();
  bool is_submitting() const {
    return options.coordinator != ReplicaId{} && options.coordinator != options.self;
  }

  const Options options;
  Context context;
  Participant participant;
  Coordinator coordinator;
  Submitter submitter;
};

TwoPc::TwoPc(const Options& options) : parts_(std::make_unique<Parts>(options)) {}

TwoPc::~TwoPc() = default;

void TwoPc::recover(protocol::Recovery recovery, TimePoint now, protocol::Effects& effects) {
  RKV_CHECK(!recovery.log.lost_up_to, "2pc cannot recover from a damaged log");
  Context& context = parts_->context;
  context.now = now;
  context.effects = &effects;
  context.incarnation = recovery.incarnation;
  const LogContents contents = read_log(recovery.log);
  context.saw_clock(contents.hard_state.clock);
  context.ledger.recover(contents.hard_state, recovery.applied);
  for (const LogContents::Commit& commit : contents.commits) {
    if (!context.ledger.replay(commit.position, commit.prepared, commit.number)) continue;
    RKV_CHECK(commit.transaction != nullptr, "a commit that the state lacks is not truncated");
    parts_->apply(commit.position, commit.transaction);
  }
  parts_->participant.recover(contents);
  const bool is_alone = context.members.empty() && parts_->options.commits_in_doubt;
  if (is_alone) parts_->participant.commit_in_doubt();
  parts_->coordinator.number_from(recovery.first_number);
  parts_->coordinator.recover(contents);
}

void TwoPc::step(protocol::Event event, TimePoint now, protocol::Effects& effects) {
  parts_->context.now = now;
  parts_->context.effects = &effects;
  std::visit([this](auto& it) { parts_->on(std::move(it)); }, event);
  parts_->settle();
}

void TwoPc::tick(TimePoint now, protocol::Effects& effects) {
  parts_->context.now = now;
  parts_->context.effects = &effects;
  parts_->coordinator.tick();
  parts_->participant.tick();
  parts_->submitter.tick();
  parts_->settle();
}

TimePoint TwoPc::next_tick() const {
  return std::min({parts_->coordinator.next_tick(), parts_->participant.next_tick(),
                   parts_->submitter.next_tick(), parts_->context.ledger.next_tick()});
}

void TwoPc::flush(TimePoint now, protocol::Effects& effects) {
  Context& context = parts_->context;
  context.now = now;
  context.effects = &effects;
  parts_->submitter.flush();
  parts_->coordinator.flush();
  parts_->settle();
  parts_->participant.flush();
  context.ledger.flush(now, context.clock(), effects);
}

void TwoPc::Parts::settle() {
  while (true) {
    LockTable::Woken woken = participant.take_woken();
    LockTable::Woken more = coordinator.take_woken();
    woken.granted.insert(woken.granted.end(), more.granted.begin(), more.granted.end());
    woken.died.insert(woken.died.end(), more.died.begin(), more.died.end());
    if (woken.granted.empty() && woken.died.empty()) return;
    for (const Claim& each : woken.died) participant.died(each.id);
    for (const Claim& each : woken.granted) {
      if (each.id.coordinator == options.self) {
        coordinator.granted(each);
      } else {
        participant.granted(each.id);
      }
    }
  }
}

void TwoPc::Parts::apply(Position position, const TxnPtr& transaction) {
  const Origin& origin = transaction->origin;
  const bool is_own = origin.replica == options.self && origin.incarnation == context.incarnation;
  context.effects->emplace_back(
      protocol::Apply{position, transaction->command, is_own ? origin.proposal : 0});
}

// ---- Events -------------------------------------------------------------------------------------

void TwoPc::Parts::on(protocol::Propose&& propose) {
  Submission submission{propose.proposal, propose.operation, std::move(propose.keys),
                        std::move(propose.command)};
  if (is_submitting()) {
    submitter.add(std::move(submission));
  } else {
    const Origin origin{options.self, context.incarnation, propose.proposal};
    coordinator.add(origin, std::move(submission));
  }
}

void TwoPc::Parts::on(const protocol::Checked& checked) {
  if (!coordinator.checked(checked)) submitter.checked(checked);
}

void TwoPc::Parts::on(const protocol::PeerUp& up) {
  Member& replica = context.replica(up.peer);
  replica.up = true;
  replica.reason.clear();
  if (!context.is_member(up.peer)) return;
  coordinator.peer_is_up(up.peer);
  participant.peer_is_up(up.peer);
}

void TwoPc::Parts::on(const protocol::PeerDown& down) {
  Member& replica = context.replica(down.peer);
  replica.up = false;
  replica.reason = down.reason;
  if (!context.is_member(down.peer)) return;
  coordinator.peer_is_down(down.peer, down.reason);
  if (is_submitting() && down.peer == options.coordinator) {
    submitter.coordinator_is_down(down.reason + "; all writes go through it");
  }
}

void TwoPc::Parts::on(protocol::SetMembers&& members) {
  std::vector<ReplicaId> before =
      context.members | std::views::transform(&Member::id) | std::ranges::to<std::vector>();
  context.set_members(members.replicas);
  coordinator.members_changed(before);
  participant.end_without_coordinator(std::move(members.committed));
}

void TwoPc::Parts::on(const protocol::Persisted& persisted) {
  for (const Ledger::Durable& durable : context.ledger.persisted(persisted.sync)) {
    apply(durable.position, durable.transaction);
    if (durable.type == Record::Type::kDecided) {
      coordinator.decided(durable.transaction);
    } else {
      participant.applied(durable.transaction);
    }
    const Origin& origin = durable.transaction->origin;
    if (origin.replica == options.self && origin.incarnation == context.incarnation) {
      submitter.applied(origin.proposal);
    }
  }
}

void TwoPc::Parts::on(const protocol::Request& request) {
  const protocol::Message& message = *request.message;
  switch (message.tag()) {
    case kTxnPrepare: {
      const auto& prepare = as<TxnPrepare>(message);
      context.saw_clock(prepare.clock);
      auto answer = std::make_shared<TxnPrepared>(participant.prepare(request.from, prepare));
      context.respond(request.call, std::move(answer), context.ledger.sync());
      break;
    }
    case kTxnVotes: {
      const auto& votes = as<TxnVotes>(message);
      context.saw_clock(votes.clock);
      if (context.is_member(request.from)) coordinator.late_votes(request.from, votes);
      context.respond(request.call, std::make_shared<TxnNoted>(TxnNotedFields{context.clock()}));
      break;
    }
    case kTxnDecide: {
      const auto& decide = as<TxnDecide>(message);
      context.saw_clock(decide.clock);
      auto answer = std::make_shared<TxnDecided>(participant.decide(request.from, decide));
      context.respond(request.call, std::move(answer), context.ledger.sync());
      break;
    }
    case kTxnQuery:
      on_query(request);
      break;
    case kTxnSubmit:
      on_submit(request);
      break;
    case kTxnEnded: {
      const auto& ended = as<TxnEnded>(message);
      context.saw_clock(ended.clock);
      submitter.ended(ended);
      context.respond(request.call, std::make_shared<TxnNoted>(TxnNotedFields{context.clock()}));
      break;
    }
    default:
      RKV_CHECK(false, "a request of another protocol does not get here");
  }
}

void TwoPc::Parts::on_query(const protocol::Request& request) {
  const auto& query = as<TxnQuery>(*request.message);
  context.saw_clock(query.clock);
  TxnOutcomeFields answer;
  for (const TxnId& id : query.ids) {
    const bool is_own = id.coordinator == options.self;
    answer.outcomes.push_back(is_own ? coordinator.known_outcome(id)
                                     : participant.known_outcome(id));
  }
  answer.clock = context.clock();
  context.respond(request.call, std::make_shared<TxnOutcome>(std::move(answer)),
                  context.ledger.sync());
}

void TwoPc::Parts::on_submit(const protocol::Request& request) {
  const auto& submit = as<TxnSubmit>(*request.message);
  context.saw_clock(submit.clock);
  TxnSubmittedFields answer;
  if (options.coordinator != options.self || !context.is_member(request.from)) {
    answer.reason = "writes do not go through " + context.own_name();
  } else {
    coordinator.add_submitted(request.from, submit);
    answer.taken = static_cast<std::uint32_t>(submit.submissions.size());
  }
  answer.clock = context.clock();
  context.respond(request.call, std::make_shared<TxnSubmitted>(std::move(answer)));
}

void TwoPc::Parts::on(const protocol::Answer& answer) {
  const Outgoing outgoing = context.take_outgoing(answer.call);
  const protocol::Message& message = *answer.message;
  switch (outgoing.tag) {
    case kTxnPrepare:
      context.saw_clock(as<TxnPrepared>(message).clock);
      coordinator.answered(outgoing, as<TxnPrepared>(message));
      break;
    case kTxnDecide:
      context.saw_clock(as<TxnDecided>(message).clock);
      coordinator.answered(outgoing, as<TxnDecided>(message));
      break;
    case kTxnQuery:
      context.saw_clock(as<TxnOutcome>(message).clock);
      participant.answered(outgoing, as<TxnOutcome>(message));
      break;
    case kTxnSubmit:
      context.saw_clock(as<TxnSubmitted>(message).clock);
      submitter.answered(outgoing, as<TxnSubmitted>(message));
      break;
    case kTxnVotes:
    case kTxnEnded:
      context.saw_clock(as<TxnNoted>(message).clock);
      break;
    default:
      RKV_CHECK(false, "every message that is sent is of this protocol");
  }
}

void TwoPc::Parts::on(const protocol::SendFailed& failed) {
  const Outgoing outgoing = context.take_outgoing(failed.call);
  switch (outgoing.tag) {
    case kTxnPrepare:
    case kTxnDecide:
      coordinator.failed(outgoing, failed.reason);
      break;
    case kTxnQuery:
      participant.not_answered(outgoing);
      break;
    case kTxnSubmit:
      submitter.failed(outgoing, failed.delivered_possible, failed.reason);
      break;
    default:
      // If a vote is lost, the coordinator aborts the write, and the participant asks for the
      // outcome. If the end of a submitted write is lost, the submitter waits until its timeout.
      break;
  }
}

// ---- Members ------------------------------------------------------------------------------------

void TwoPc::skip_to(Position applied) { parts_->context.ledger.skip_to(applied); }

bool TwoPc::is_quiet(ReplicaId lost) const {
  return parts_->context.is_paused && parts_->coordinator.is_quiet(lost) &&
         parts_->participant.is_quiet(lost) && parts_->context.ledger.is_synced();
}

std::vector<protocol::InDoubt> TwoPc::in_doubt_of(ReplicaId coordinator) const {
  return parts_->participant.in_doubt_of(coordinator);
}

bool TwoPc::has_committed(ReplicaId coordinator,
                          const protocol::TransactionNumber& transaction) const {
  return parts_->participant.has_committed(
      {coordinator, transaction.incarnation, transaction.number});
}

// ---- Roles --------------------------------------------------------------------------------------

std::vector<std::string_view> TwoPc::roles() const { return {kCoordinator, kParticipant}; }

void TwoPc::stop_role(std::string_view role, TimePoint now, protocol::Effects& effects) {
  parts_->context.now = now;
  parts_->context.effects = &effects;
  if (role == kCoordinator) {
    parts_->coordinator.stop();
  } else {
    RKV_CHECK(role == kParticipant, "it is a role of roles()");
    parts_->context.participant_is_running = false;
    parts_->coordinator.participant_stopped();
    parts_->settle();
    parts_->participant.stop();
  }
  parts_->context.ledger.hurry(now);
  parts_->settle();
}

void TwoPc::start_role(std::string_view role, protocol::Recovery&& recovery, TimePoint now,
                       protocol::Effects& effects) {
  parts_->context.now = now;
  parts_->context.effects = &effects;
  const LogContents contents = read_log(recovery.log);
  if (role == kCoordinator) {
    parts_->coordinator.recover(contents);
  } else {
    RKV_CHECK(role == kParticipant, "it is a role of roles()");
    parts_->context.participant_is_running = true;
    parts_->participant.recover(contents);
  }
  parts_->settle();
}

// ---- The status of this replica -----------------------------------------------------------------

protocol::Role TwoPc::role() const {
  const Options& options = parts_->options;
  const bool is_coordinator = options.coordinator == options.self;
  protocol::Role role{is_coordinator ? "coordinator" : "replica", options.coordinator, {}};
  if (const std::size_t in_doubt = parts_->participant.in_doubt(); in_doubt != 0) {
    role.problem = in_doubt == 1
                       ? "1 transaction is in doubt: its keys are"
                       : std::to_string(in_doubt) + " transactions are in doubt: their keys are";
    role.problem += " locked until the coordinator or another replica reports the outcome";
  } else if (!parts_->context.log_has_room) {
    role.problem =
        parts_->context.lacks_memory ? full_memory_of(options.self) : full_disk_problem();
  }
  return role;
}

View TwoPc::view() const {
  View view;
  view.coordinator = parts_->options.coordinator;
  parts_->coordinator.describe(view);
  parts_->participant.describe(view);
  parts_->submitter.describe(view);
  return view;
}

}  // namespace rkv::twopc
