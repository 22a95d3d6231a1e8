#include "server/trace/recorder.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "server/trace/command_text.h"

namespace rkv::trace {
namespace {

struct CallText {
  std::string operator()(const kv::Command* write) const { return command_text(*write); }
  std::string operator()(std::string_view key) const { return get_text(key); }
  std::string operator()(const kv::Transaction* read) const { return transaction_text(*read); }
  std::string operator()(const kv::Scan* scan) const { return scan_text(*scan); }
};

std::string command_of(const kv::Transaction& read) {
  kv::Command command;
  command.kind = kv::Command::Kind::kTransaction;
  command.transaction = std::make_shared<const kv::Transaction>(read);
  return kv::encode_command(command);
}

bool has_compares(const replica::Observer::Call& call) {
  const kv::Transaction* transaction = nullptr;
  if (const auto* read = std::get_if<const kv::Transaction*>(&call)) transaction = *read;
  if (const auto* write = std::get_if<const kv::Command*>(&call))
    transaction = (*write)->transaction.get();
  return transaction != nullptr && !transaction->compares.empty();
}

// `applied`: the result of a transaction.
bool has_run_else_branch(const kv::Applied& applied) {
  if (applied.outcome != kv::Applied::Outcome::kApplied || applied.result == nullptr) return false;
  const Result<kv::StepsResult> result = kv::decode_result(*applied.result);
  return result.ok() && !result.value().succeeded;
}

template <typename Table>
void forget_beyond_limit(Table& table) {
  if (table.size() > Recorder::kAwaitedMax) table.erase(table.begin());
}

}  // namespace

Recorder::Recorder(const Start& start, const Selection& selection, Sink& sink)
    : start_(start),
      sink_(sink),
      filter_(selection, start.chosen, start.promised),
      leader_(start.leader) {}

bool Recorder::is_busy() const {
  const auto has_write = [](const Exchanges::value_type& each) {
    return std::ranges::contains(each.second.shown, Phrase::Topic::kWrite, &Phrase::topic);
  };
  return !syncing_.empty() || !applying_.empty() || std::ranges::any_of(sent_, has_write);
}

void Recorder::add(Kind kind, const Phrase& phrase, std::uint64_t link, ReplicaId peer) {
  if (!sink_.reserve(phrase.category())) return;
  const Duration time = sink_.now();
  const std::string command = phrase.command == nullptr ? "" : command_text(*phrase.command);
  sink_.add({time, kind, phrase.category(), peer, link, std::string(phrase.name),
             text_of(phrase, command), name_of(phrase.ballot), phrase.slot,
             name_of(phrase.transaction)});
}

// ---- Calls of clients ----

void Recorder::on_call(std::uint64_t number, const Call& call, const CallerProbe& caller) {
  const auto* const write = std::get_if<const kv::Command*>(&call);
  const bool is_shown = write != nullptr ? filter_.shows_writes_of((*write)->operation.client)
                                         : filter_.shows_reads_of(caller);
  if (!is_shown) return;
  const auto* const read = std::get_if<const kv::Transaction*>(&call);
  if (read != nullptr && !filter_.shows_all() && start_.guarantees.checks_operations()) {
    filter_.follow_command(command_of(**read));
  }
  calls_.emplace(number, has_compares(call));
  forget_beyond_limit(calls_);
  add(Kind::kCall, {.name = "call", .note = std::visit(CallText(), call)}, number);
}

void Recorder::on_reply(std::uint64_t number, const Status& status, const kv::Applied& applied) {
  const auto call = calls_.extract(number);
  if (call.empty()) return;
  std::string result =
      status.ok() ? std::string(outcome_text(applied.outcome)) : status.to_string();
  if (status.ok() && call.mapped() && has_run_else_branch(applied)) result = kConditionFailed;
  add(Kind::kReply, {.name = "reply", .note = std::move(result), .is_failure = !status.ok()},
      number);
}

// ---- Messages ----

// Returns the phrases that are shown.
Phrases Recorder::add_message(Kind kind, const Exchange& exchange, const Phrases& phrases) {
  Phrases shown = filter_.select(phrases, exchange.peer, !calls_.empty());
  for (const Phrase& each : shown) {
    if (kind == Kind::kRequestSent) note_own(each);
    add(kind, each, exchange.id, exchange.peer);
    if (each.voting == Phrase::Voting::kAborts) add_abort_by(each, exchange.peer);
  }
  return shown;
}

void Recorder::on_send(const protocol::Send& send, env::MessageId id) {
  Exchange& exchange = sent_[send.call] = {send.to, id, send.message};
  exchange.shown =
      add_message(Kind::kRequestSent, exchange, start_.vocabulary->of_request(*send.message));
}

void Recorder::on_request(const protocol::Request& request, env::MessageId id) {
  const Exchange& exchange = received_[request.call] = {request.from, id, request.message};
  add_message(Kind::kRequestReceived, exchange, start_.vocabulary->of_request(*request.message));
}

void Recorder::on_respond(const protocol::Respond& respond) {
  add_answer(Kind::kAnswerSent, received_, respond.call, *respond.message);
}

void Recorder::add_answer(Kind kind, Exchanges& open, protocol::CallId call,
                          const protocol::Message& answer) {
  const auto ended = open.extract(call);
  if (ended.empty()) return;
  const Exchange& exchange = ended.mapped();
  add_message(kind, exchange, start_.vocabulary->of_answer(*exchange.request, answer));
}

void Recorder::add_failure(const protocol::SendFailed& failed) {
  const auto ended = sent_.extract(failed.call);
  if (ended.empty()) return;
  for (const Phrase& each : ended.mapped().shown) {
    const std::string text =
        fmt::format("{} to replica {}: {}", each.name, failed.to.value, failed.reason);
    add(Kind::kNoAnswer, each.failed("no-answer", text), ended.mapped().id, failed.to);
  }
}

// ---- Events and roles ----

void Recorder::add_event(std::string_view name, std::string text) {
  add(Kind::kLocal, {.name = name, .topic = Phrase::Topic::kEvent, .note = std::move(text)});
}

void Recorder::on_event(const protocol::Event& event) {
  if (const auto* answer = std::get_if<protocol::Answer>(&event)) {
    add_answer(Kind::kAnswerReceived, sent_, answer->call, *answer->message);
  } else if (const auto* failed = std::get_if<protocol::SendFailed>(&event)) {
    add_failure(*failed);
  } else if (const auto* up = std::get_if<protocol::PeerUp>(&event)) {
    add_event("peer-up", fmt::format("replica {} is up", up->peer.value));
  } else if (const auto* down = std::get_if<protocol::PeerDown>(&event)) {
    add_event("peer-down", down->reason);
  } else if (const auto* suspected = std::get_if<protocol::PeerSuspected>(&event)) {
    const bool is_silent = suspected->is_suspected;
    add_event(is_silent ? "silent" : "heard",
              fmt::format("replica {} {}", suspected->peer.value,
                          is_silent ? "is suspected" : "answers again"));
  }
}

void Recorder::on_role(const protocol::Role& role) {
  const bool is_campaigning = !role.campaign_reason.empty();
  if (!std::exchange(is_campaigning_, is_campaigning) && is_campaigning) {
    add(Kind::kLocal, {.name = "campaign",
                       .topic = Phrase::Topic::kElection,
                       .note = std::string(role.campaign_reason)});
  }
  if (std::exchange(leader_, role.leader) == role.leader) return;
  Phrase phrase{"no-leader", Phrase::Topic::kElection};
  if (leader_ == start_.self) {
    if (promised_.replica == leader_) phrase.ballot = promised_;
    phrase = phrase.followed_by("elected", "a quorum has promised");
  } else if (leader_ != ReplicaId()) {
    phrase = phrase.followed_by("follow", fmt::format("replica {} leads", leader_.value));
  }
  add(Kind::kLocal, phrase);
}

void Recorder::on_role_switch(std::string_view role, bool is_running) {
  add_event(is_running ? "start" : "stop",
            fmt::format("the {} {}", role, is_running ? "runs again" : "is stopped by --fail"));
}

// A stopped acceptor does not tell its promise. So the filter learns it here, and does not take it
// for a new one when the next batch repeats it.
void Recorder::on_recover(std::string_view hard_state) {
  LogBatch found;
  found.hard_state = hard_state;
  filter_.select(start_.vocabulary->of_batch(found), {}, false);
}

// ---- Decisions ----

// Takes note of a request that this replica sends, or of a record that it writes.
void Recorder::note_own(const Phrase& phrase) {
  if (phrase.topic == Phrase::Topic::kPromise) promised_ = phrase.ballot;
  if (phrase.topic != Phrase::Topic::kWrite) return;
  if (const Position at = std::max(phrase.slot, phrase.position); at != 0) {
    // A chosen value is logged without a ballot, perhaps after it was proposed with one.
    if (phrase.slot == 0 || phrase.ballot.round != 0) subjects_[at] = phrase.followed_by({});
    forget_beyond_limit(subjects_);
  }
  if (phrase.voting == Phrase::Voting::kBegins) voting_[phrase.proposal] = phrase.transaction;
  if (phrase.voting == Phrase::Voting::kCommits) voting_.erase(phrase.proposal);
  if (phrase.voting == Phrase::Voting::kAborts) add_abort(phrase.proposal, phrase.note);
}

void Recorder::add_abort(protocol::ProposalId proposal, std::string reason) {
  const auto ended = voting_.extract(proposal);
  if (ended.empty()) return;
  add(Kind::kLocal, {.name = "abort",
                     .transaction = ended.mapped(),
                     .note = std::move(reason),
                     .is_failure = true});
}

void Recorder::add_abort_by(const Phrase& vote, ReplicaId voter) {
  const auto open = std::ranges::find_if(
      voting_, [&vote](const auto& each) { return each.second == vote.transaction; });
  if (open == voting_.end()) return;
  add_abort(open->first, fmt::format("replica {} has voted {}", voter.value, vote.note));
}

void Recorder::on_finish(const protocol::Finish& finish) {
  add_abort(finish.proposal, finish.status.ok() ? kMadeBefore : finish.status.reason());
}

// ---- The disk and the state ----

void Recorder::add_write(const Phrase& record, protocol::SyncPoint sync) {
  syncing_.push_back({sync, record.followed_by({}), sink_.now()});
  add(Kind::kWrite, record.followed_by("write", std::string(record.name)), sync);
}

void Recorder::on_persist(const LogBatch& batch, protocol::SyncPoint sync) {
  for (const Phrase& each : filter_.select(start_.vocabulary->of_batch(batch), {}, false)) {
    note_own(each);
    add_write(each, sync);
  }
}

void Recorder::on_durable(protocol::SyncPoint sync) {
  for (; !syncing_.empty() && syncing_.front().until <= sync; syncing_.pop_front()) {
    const auto& [until, phrase, since] = syncing_.front();
    const std::string took = "on disk after " + milliseconds_text(sink_.now() - since);
    add(Kind::kSync, phrase.followed_by("sync", took), until);
  }
}

void Recorder::on_apply(const protocol::Apply& apply) {
  const auto known = subjects_.extract(apply.position);
  Phrase phrase = known.empty() ? Phrase() : known.mapped();
  const bool has_slots = start_.guarantees.total_order;
  (has_slots ? phrase.slot : phrase.position) = apply.position;
  phrase.name = "apply";
  phrase.command = apply.command;
  if (apply.command == nullptr) phrase.note = "no-op";
  if (!filter_.shows_write(phrase)) return;
  if (has_slots && leader_ == start_.self) {
    add(Kind::kLocal, phrase.followed_by("chosen", "a quorum has accepted"));
  }
  if (has_slots) phrase.ballot = {};  // this replica may have voted at a ballot that lost
  applying_.push_back({apply.position, std::move(phrase)});
}

void Recorder::on_applied(Position position) {
  for (; !applying_.empty() && applying_.front().until <= position; applying_.pop_front()) {
    const Pending& applied = applying_.front();
    // The other replicas do not know whose read this is, so nobody must wait for their steps.
    add(filter_.is_followed_read(applied.phrase.command) ? Kind::kLocal : Kind::kApply,
        applied.phrase);
    // Without a log, the state itself is synced.
    if (!start_.guarantees.durable_log) {
      add_write(applied.phrase.followed_by("to the state"), applied.until);
    }
  }
}

}  // namespace rkv::trace
