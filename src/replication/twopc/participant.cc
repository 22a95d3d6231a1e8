#include "replication/twopc/participant.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <memory>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/limits.h"

namespace rkv::twopc {
namespace {

constexpr std::uint64_t kNoMark = std::numeric_limits<std::uint64_t>::max();

}  // namespace

void Participant::recover(const LogContents& contents) {
  is_running_ = true;
  const auto know = [this](const TxnId& id, Entry::State state, std::uint64_t record) -> Entry& {
    if (record != 0) context_.ledger.pin(record);
    Entry& entry = entry_of(id);
    entry.state = state;
    entry.outcome = record;
    return entry;
  };
  for (const auto& [id, number] : contents.refused) know(id, Entry::State::kRefused, number);
  for (const TxnId& id : contents.aborted) know(id, Entry::State::kAborted, 0);
  for (const LogContents::Commit& commit : contents.commits) {
    if (commit.type != Record::Type::kCommitted) continue;
    Entry& entry = know(commit.id, Entry::State::kCommitted, commit.number);
    if (commit.position <= context_.ledger.applied()) continue;
    // It will be applied soon: only the role was stopped.
    entry.state = Entry::State::kEnding;
    open(entry, commit.transaction);
    for (const std::string& key : commit.transaction->keys) unapplied_[key] = commit.id;
  }
  for (const auto& [id, prepared] : contents.in_doubt) {
    Entry& entry = know(id, Entry::State::kPrepared, 0);
    open(entry, prepared.transaction);
    entry.prepared = prepared.number;
    entry.since = context_.now;
    context_.ledger.pin(prepared.number);
    context_.locks.take(claim_of(*prepared.transaction), prepared.transaction->keys);
    ask_now(id, entry);
  }
  for (const std::uint64_t pin : std::exchange(pins_of_stopped_, {})) context_.ledger.unpin(pin);
  for (const ReaderId reader : std::exchange(readers_of_stopped_, {})) {
    if (const auto found = readers_.find(reader); found != readers_.end()) {
      Reader again = std::move(found->second);
      readers_.erase(found);
      add_reader(std::move(again));
    }
  }
  end_those_of_left();
}

void Participant::commit_in_doubt() {
  std::vector<TxnId> prepared;
  for (auto& [coordinator, entries] : entries_) {
    entries.for_each([&prepared](std::uint64_t /*number*/, const Entry& entry) {
      if (entry.state == Entry::State::kPrepared) prepared.push_back(entry.transaction->id);
    });
  }
  for (const TxnId& id : prepared) decided(id, Decision::kCommit);
}

// The records that the log must keep stay pinned until the role runs again. The marks stay too,
// because the connections do, and a late TxnPrepare may still come.
void Participant::stop() {
  is_running_ = false;
  for (auto& [coordinator, entries] : entries_) {
    entries.for_each([this](std::uint64_t /*number*/, Entry& entry) {
      if (entry.state == Entry::State::kPrepared) pins_of_stopped_.push_back(entry.prepared);
      if (entry.outcome != 0) pins_of_stopped_.push_back(entry.outcome);
      if (entry.transaction != nullptr) release(*entry.transaction);
    });
  }
  for (const auto& [id, reader] : readers_) readers_of_stopped_.push_back(id);
  entries_.clear();
  open_ = 0;
  open_bytes_ = 0;
  in_doubt_ = 0;
  unapplied_.clear();
  asking_.clear();
  asked_.clear();
  late_votes_.clear();
  // Claims of other replicas' transactions that were granted or died are forgotten with the rest.
  const auto is_foreign = [this](const Claim& each) {
    return each.id.coordinator != context_.options.self;
  };
  std::erase_if(woken_.granted, is_foreign);
  std::erase_if(woken_.died, is_foreign);
}

// ---- Known transactions -------------------------------------------------------------------------

Participant::Entry* Participant::find(const TxnId& id) {
  const auto entries = entries_.find({id.coordinator, id.incarnation});
  return entries == entries_.end() ? nullptr : entries->second.find(id.number);
}

void Participant::open(Entry& entry, TxnPtr transaction) {
  ++open_;
  open_bytes_ += transaction->command->size();
  entry.transaction = std::move(transaction);
}

TxnPtr Participant::close(Entry& entry) {
  --open_;
  open_bytes_ -= entry.transaction->command->size();
  return std::exchange(entry.transaction, nullptr);
}

// ---- Votes --------------------------------------------------------------------------------------

TxnPreparedFields Participant::prepare(ReplicaId from, const TxnPrepare& message) {
  TxnPreparedFields answer;
  if (is_running_) saw_mark(from, message.finished_below);
  for (const TxnPtr& transaction : message.transactions) {
    answer.votes.push_back(vote(transaction, &answer.reason));
  }
  answer.clock = context_.clock();
  return answer;
}

Vote Participant::vote(const TxnPtr& transaction, std::string* reason) {
  const TxnId& id = transaction->id;
  context_.saw_clock(transaction->timestamp.clock);
  // A late message of a replica that has left. No other one could tell the outcome.
  if (!context_.is_member(id.coordinator)) {
    *reason = Context::name(id.coordinator) + " is not a member";
    return Vote::kRefused;
  }
  if (!is_running_) {
    *reason = "the participant of " + context_.own_name() + " is stopped";
    return Vote::kRefused;
  }
  if (const Entry* const known = find(id)) {  // the message came twice, or too late
    if (known->transaction == nullptr) return Vote::kConflict;
    return known->state == Entry::State::kWaiting ? Vote::kWaits : Vote::kYes;
  }
  if (is_finished(id)) return Vote::kConflict;  // it needs a new transaction
  if (std::string full = context_.overload_reason(*transaction->command); !full.empty()) {
    *reason = std::move(full);
    return Vote::kRefused;
  }
  const Options& options = context_.options;
  if (open_ >= options.prepared_max ||
      open_bytes_ + transaction->command->size() > options.prepared_bytes_max) {
    *reason = context_.own_name() + " has too many open transactions";
    return Vote::kRefused;
  }
  const auto result =
      context_.locks.acquire(claim_of(*transaction), transaction->keys, false, woken_);
  if (result == LockTable::Result::kDies) return Vote::kConflict;
  Entry& entry = entry_of(id);
  open(entry, transaction);
  if (result == LockTable::Result::kWaits) return Vote::kWaits;
  write_prepared(entry);
  return Vote::kYes;
}

void Participant::write_prepared(Entry& entry) {
  const TxnId& id = entry.transaction->id;
  RKV_FAILPOINT(twopc_before_prepare);
  entry.prepared = context_.ledger.append(Record::Type::kPrepared, id, entry.transaction);
  context_.ledger.pin(entry.prepared);
  entry.state = Entry::State::kPrepared;
  entry.since = context_.now;
  ask_later(id, entry);
}

void Participant::granted(const TxnId& id) {
  Entry* const entry = find(id);
  if (entry == nullptr || entry->transaction == nullptr) return;  // it has ended since
  RKV_CHECK(entry->state == Entry::State::kWaiting, "only a waiting transaction is granted locks");
  write_prepared(*entry);
  late_votes_[id.coordinator].push_back({id, Vote::kYes});
}

void Participant::died(const TxnId& id) {
  Entry* const entry = find(id);
  if (entry == nullptr || entry->transaction == nullptr) return;  // it has ended since
  RKV_CHECK(entry->state == Entry::State::kWaiting, "only a waiting transaction dies");
  close(*entry);
  entries_.at({id.coordinator, id.incarnation}).erase(id.number);
  late_votes_[id.coordinator].push_back({id, Vote::kConflict});
}

// ---- Outcomes -----------------------------------------------------------------------------------

TxnDecidedFields Participant::decide(ReplicaId from, const TxnDecide& message) {
  TxnDecidedFields answer;
  if (!is_running_) {
    answer.refused = "the participant of " + context_.own_name() + " is stopped";
  } else if (context_.is_member(from)) {  // else the members have decided in its place
    for (const auto& [id, decision] : message.outcomes) {
      decided(id, decision);
      // This vote leaves when the abort is on disk, and lets the coordinator tell its client.
      if (decision == Decision::kAbort) late_votes_[from].push_back({id, Vote::kRefused});
    }
    saw_mark(from, message.finished_below);
  }
  answer.clock = context_.clock();
  return answer;
}

void Participant::decided(const TxnId& id, Decision decision) {
  Entry* const entry = find(id);
  if (entry == nullptr) {
    // If its TxnPrepare still comes, it is too late. (An unknown transaction that was committed was
    // finished here before.)
    if (decision == Decision::kAbort && !is_finished(id)) refuse(id, entry_of(id));
    return;
  }
  const bool is_commit = decision == Decision::kCommit;
  if (entry->transaction == nullptr) {  // the outcome came before
    const bool was_committed = entry->state == Entry::State::kCommitted;
    RKV_CHECK(was_committed == is_commit, "a transaction has one outcome");
  } else if (is_commit) {
    commit(id, *entry);
  } else {
    abort(id, *entry);
  }
}

void Participant::commit(const TxnId& id, Entry& entry) {
  if (entry.state == Entry::State::kEnding) return;  // the outcome came before
  RKV_CHECK(entry.state == Entry::State::kPrepared,
            "only a transaction with a yes vote is committed");
  not_in_doubt(entry);
  RKV_FAILPOINT(twopc_before_commit);
  entry.outcome =
      context_.ledger.append_commit(Record::Type::kCommitted, entry.transaction, entry.prepared);
  context_.ledger.unpin(entry.prepared);
  context_.ledger.pin(entry.outcome);
  entry.state = Entry::State::kEnding;
  for (const std::string& key : entry.transaction->keys) unapplied_[key] = id;
  // The next transaction may vote now: its record follows this one in the log.
  context_.locks.release(claim_of(*entry.transaction), woken_);
}

void Participant::abort(const TxnId& id, Entry& entry) {
  RKV_CHECK(entry.state != Entry::State::kEnding, "a commit is not taken back");
  if (entry.state == Entry::State::kPrepared) {
    not_in_doubt(entry);
    context_.ledger.append(Record::Type::kAborted, id);
    context_.ledger.unpin(entry.prepared);
  }
  entry.state = Entry::State::kAborted;
  const TxnPtr ended = close(entry);
  // These readers came before the next holder of the lock, so they need not wait for it.
  std::vector<Reader> readers;
  for (const ReaderId reader_id : std::exchange(entry.readers, {})) {
    if (const auto reader = readers_.find(reader_id); reader != readers_.end()) {
      readers.push_back(std::move(reader->second));
      readers_.erase(reader);
    }
  }
  for (Reader& reader : readers) add_reader_behind(std::move(reader));
  release(*ended);
}

// A waiting claim may have died already when another one ended, and a commit has released its
// claim.
void Participant::release(const Txn& transaction) {
  const Claim claim = claim_of(transaction);
  if (context_.locks.knows(claim)) context_.locks.release(claim, woken_);
}

// No other replica will ask this one for the outcomes of transactions below the mark.
void Participant::saw_mark(ReplicaId coordinator, const TxnMark& mark) {
  TxnMark& known = finished_below_[coordinator];
  if (mark < known) return;
  known = mark;
  const auto forget = [this](Entry& entry) {
    if (entry.outcome != 0) context_.ledger.unpin(std::exchange(entry.outcome, 0));
    return entry.transaction == nullptr;
  };
  auto entries = entries_.lower_bound({coordinator, 0});
  while (entries != entries_.end() && entries->first.first == coordinator &&
         entries->first.second <= mark.incarnation) {
    const bool is_current = entries->first.second == mark.incarnation;
    entries->second.erase_below(is_current ? mark.number : kNoMark, forget);
    entries = entries->second.empty() ? entries_.erase(entries) : std::next(entries);
  }
}

bool Participant::is_finished(const TxnId& id) const {
  const auto found = finished_below_.find(id.coordinator);
  return found != finished_below_.end() && TxnMark{id.incarnation, id.number} < found->second;
}

// ---- In doubt -----------------------------------------------------------------------------------

KnownOutcome Participant::known_outcome(const TxnId& id) {
  if (!is_running_) return KnownOutcome::kUnknown;
  Entry* entry = find(id);
  if (entry != nullptr) {
    switch (entry->state) {
      case Entry::State::kEnding:
      case Entry::State::kCommitted:
        return KnownOutcome::kCommitted;
      case Entry::State::kAborted:
      case Entry::State::kRefused:
        return KnownOutcome::kAborted;
      case Entry::State::kPrepared:
        return KnownOutcome::kUnknown;
      case Entry::State::kWaiting:
        break;
    }
  }
  if (is_finished(id) || !context_.log_has_room) return KnownOutcome::kUnknown;
  // It has not voted, and now it never will.
  if (entry != nullptr) {
    abort(id, *entry);
    late_votes_[id.coordinator].push_back({id, Vote::kConflict});
  } else {
    entry = &entry_of(id);
  }
  refuse(id, *entry);
  return KnownOutcome::kAborted;
}

void Participant::refuse(const TxnId& id, Entry& entry) {
  entry.state = Entry::State::kRefused;
  entry.outcome = context_.ledger.append(Record::Type::kRefused, id);
  context_.ledger.pin(entry.outcome);
}

void Participant::answered(const Outgoing& outgoing, const TxnOutcome& answer) {
  asked_.erase(outgoing.to);
  if (!is_running_) return;
  const std::size_t count = std::min(outgoing.ids.size(), answer.outcomes.size());
  for (std::size_t i = 0; i < count; ++i) {
    const TxnId& id = outgoing.ids[i];
    Entry* const entry = find(id);
    if (entry == nullptr || entry->state != Entry::State::kPrepared) continue;
    if (answer.outcomes[i] == KnownOutcome::kCommitted) commit(id, *entry);
    if (answer.outcomes[i] == KnownOutcome::kAborted) abort(id, *entry);
    // Its coordinator is up and has not decided yet, which may take some time.
    const bool is_open =
        answer.outcomes[i] == KnownOutcome::kUnknown && outgoing.to == id.coordinator;
    if (is_open && !is_overdue(*entry)) not_in_doubt(*entry);
  }
}

void Participant::not_answered(const Outgoing& outgoing) { asked_.erase(outgoing.to); }

// A replica that comes back may know an outcome.
void Participant::peer_is_up(ReplicaId peer) {
  std::vector<TxnId> sooner;
  for (const auto& [at, id] : asking_) {
    if (!asks_at(at, id) || at <= context_.now) continue;
    const bool is_old = find(id)->since + context_.options.doubt_after <= context_.now;
    if (id.coordinator == peer || is_old) sooner.push_back(id);
  }
  for (const TxnId& id : sooner) ask_now(id, *find(id));
}

void Participant::ask_later(const TxnId& id, Entry& entry) {
  entry.ask_at = context_.now + context_.options.doubt_after;
  asking_.emplace_back(entry.ask_at, id);
}

void Participant::ask_now(const TxnId& id, Entry& entry) {
  entry.ask_at = context_.now;
  asking_.emplace_front(entry.ask_at, id);
}

bool Participant::asks_at(TimePoint at, const TxnId& id) {
  const Entry* const entry = find(id);
  return entry != nullptr && entry->state == Entry::State::kPrepared && entry->ask_at == at;
}

// A coordinator waits longer only while a slow member still votes.
bool Participant::is_overdue(const Entry& entry) const {
  return context_.now - entry.since >= context_.options.vote_timeout;
}

void Participant::not_in_doubt(Entry& entry) {
  if (std::exchange(entry.is_in_doubt, false)) --in_doubt_;
}

// Asks the coordinator. If it is down or has not answered, asks all others too.
void Participant::send_questions() {
  std::map<ReplicaId, std::vector<TxnId>> questions;
  while (!asking_.empty() && asking_.front().first <= context_.now) {
    const auto [at, id] = asking_.front();
    asking_.pop_front();
    if (!asks_at(at, id)) continue;
    const ReplicaId first = id.coordinator;
    const bool is_silent = !context_.is_up(first) || asked_.contains(first);
    for (const Member& member : context_.members) {
      if (member.id != first && !is_silent) continue;
      if (!member.up || asked_.contains(member.id)) continue;
      std::vector<TxnId>& ids = questions[member.id];
      if (ids.size() < kQueriesMax) ids.push_back(id);
    }
    Entry& entry = *find(id);
    // A late answer alone is no problem to report: the link may be full.
    const bool is_doubtful = !context_.is_up(first) || is_overdue(entry);
    if (is_doubtful && !std::exchange(entry.is_in_doubt, true)) ++in_doubt_;
    ask_later(id, entry);
  }
  while (!asking_.empty() && !asks_at(asking_.front().first, asking_.front().second)) {
    asking_.pop_front();
  }
  for (auto& [to, ids] : questions) {
    asked_.insert(to);
    auto message = std::make_shared<TxnQuery>(TxnQueryFields{context_.clock(), ids});
    context_.send(std::move(message), {kTxnQuery, to, std::move(ids), {}});
  }
}

// ---- Readers ------------------------------------------------------------------------------------

void Participant::add_read(protocol::ReadId read, const std::string& key) {
  add_reader({key, context_.now, read, {}});
}

void Participant::add_check(protocol::CallId check, const OperationId& operation,
                            protocol::ProposalId proposal, const std::string& key) {
  add_reader({key, context_.now, 0, {check, operation, proposal}});
}

// Returns the transaction that a reader must wait for: one of another coordinator, which may be
// committed there already, or a commit that is not applied here yet. A transaction of this
// replica's own coordinator is applied when it is decided, so readers do not wait for it.
Participant::Entry* Participant::blocking(const std::string& key) {
  const Claim* holder = context_.locks.holder(key);
  if (holder != nullptr && holder->id.coordinator != context_.options.self) {
    return find(holder->id);
  }
  const TxnId* const unapplied = unapplied_.find(key);
  return unapplied == nullptr ? nullptr : find(*unapplied);
}

void Participant::add_reader(Reader reader) {
  Entry* const entry = is_running_ ? blocking(reader.key) : nullptr;
  if (is_running_ && entry == nullptr) {
    serve(reader);
    return;
  }
  std::vector<ReaderId>& waiting = entry != nullptr ? entry->readers : readers_of_stopped_;
  if (waiting.size() >= context_.options.reads_per_key_max && reader.read != 0) {
    const Status busy(StatusCode::kBusy, "too many reads wait for this key");
    context_.effects->emplace_back(protocol::RefuseRead{reader.read, busy});
    return;
  }
  const ReaderId id = next_reader_++;
  waiting.push_back(id);
  readers_.emplace(id, std::move(reader));
}

void Participant::add_reader_behind(Reader reader) {
  const TxnId* const unapplied = unapplied_.find(reader.key);
  if (unapplied == nullptr) {
    serve(reader);
    return;
  }
  const ReaderId id = next_reader_++;
  find(*unapplied)->readers.push_back(id);
  readers_.emplace(id, std::move(reader));
}

void Participant::serve(Reader& reader) {
  if (reader.read != 0) {
    context_.effects->emplace_back(protocol::AllowRead{reader.read});
  } else {
    context_.effects->emplace_back(reader.check);
  }
}

void Participant::applied(const TxnPtr& transaction) {
  const TxnId& id = transaction->id;
  Entry* const entry = find(id);
  if (entry == nullptr) return;  // the role has stopped since
  RKV_CHECK(entry->state == Entry::State::kEnding, "only a committed transaction is applied");
  RKV_FAILPOINT(twopc_after_commit);
  for (const std::string& key : transaction->keys) {
    const TxnId* const unapplied = unapplied_.find(key);
    if (unapplied != nullptr && *unapplied == id) unapplied_.erase(key);
  }
  for (const ReaderId reader : std::exchange(entry->readers, {})) {
    const auto waiting = readers_.find(reader);
    if (waiting == readers_.end()) continue;  // the reader has timed out
    serve(waiting->second);
    readers_.erase(waiting);
  }
  entry->state = Entry::State::kCommitted;
  close(*entry);
}

// ---- Time ---------------------------------------------------------------------------------------

void Participant::tick() {
  const Duration timeout = context_.options.request_timeout;
  while (!readers_.empty() && readers_.begin()->second.came_at + timeout <= context_.now) {
    const Reader& reader = readers_.begin()->second;
    if (reader.read != 0) {
      std::string reason = "the participant of " + context_.own_name() + " is stopped";
      if (const Claim* holder = is_running_ ? context_.locks.holder(reader.key) : nullptr) {
        reason = "the key is locked by a transaction in doubt, which " +
                 Context::name(holder->id.coordinator) + " coordinates";
      }
      context_.effects->emplace_back(
          protocol::RefuseRead{reader.read, Status::unavailable(std::move(reason))});
    } else {
      // The write that asked is older, and has ended. The answer to this check removes its last
      // traces.
      context_.effects->emplace_back(reader.check);
    }
    readers_.erase(readers_.begin());
  }
}

TimePoint Participant::next_tick() const {
  TimePoint next = asking_.empty() ? kNever : asking_.front().first;
  if (!readers_.empty()) {
    next = std::min(next, readers_.begin()->second.came_at + context_.options.request_timeout);
  }
  return next;
}

void Participant::flush() {
  send_votes();
  send_questions();
}

void Participant::send_votes() {
  for (auto& [to, votes] : std::exchange(late_votes_, {})) {
    for (std::size_t first = 0; first < votes.size(); first += kBatchCommandsMax) {
      const std::size_t end = std::min(votes.size(), first + kBatchCommandsMax);
      TxnVotesFields fields;
      fields.clock = context_.clock();
      fields.votes.assign(votes.begin() + static_cast<std::ptrdiff_t>(first),
                          votes.begin() + static_cast<std::ptrdiff_t>(end));
      context_.send(std::make_shared<TxnVotes>(std::move(fields)), {kTxnVotes, to, {}, {}},
                    context_.ledger.sync());
    }
  }
}

void Participant::describe(View& view) const {
  std::vector<View::InDoubt> in_doubt;
  for (const auto& [coordinator, entries] : entries_) {
    entries.for_each([&, coordinator = coordinator](std::uint64_t number, const Entry& entry) {
      const bool is_waiting = entry.state == Entry::State::kWaiting;
      if (is_waiting || entry.state == Entry::State::kPrepared) ++view.prepared;
      if (!entry.is_in_doubt) return;
      const TxnId id{coordinator.first, coordinator.second, number};
      in_doubt.push_back({id, entry.transaction->keys.front(), entry.since});
    });
  }
  view.in_doubt_count = in_doubt.size();
  std::ranges::stable_sort(in_doubt,
                           [](const auto& a, const auto& b) { return a.since < b.since; });
  if (in_doubt.size() > kInDoubtShownMax) in_doubt.resize(kInDoubtShownMax);
  view.in_doubt = std::move(in_doubt);
}

}  // namespace rkv::twopc
