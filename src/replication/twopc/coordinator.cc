#include "replication/twopc/coordinator.h"

#include <algorithm>
#include <memory>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/limits.h"

namespace rkv::twopc {

void Coordinator::recover(const LogContents& contents) {
  is_running_ = true;
  outboxes_.resize(context_.members.size());
  inboxes_.resize(context_.members.size());
  for (const LogContents::Commit& commit : contents.commits) {
    if (commit.type != Record::Type::kDecided || commit.is_finished) continue;
    if (context_.members.empty()) continue;
    const bool is_durable = commit.position <= context_.ledger.applied();
    unfinished_.add(commit.id, {commit.number, is_durable, all_members()});
    if (!is_durable) continue;
    for (Outbox& outbox : outboxes_) outbox.outcomes.push_back({commit.id, Decision::kCommit});
  }
  unfinished_.end_stop();
}

// Decisions on their way to the disk are still completed, and their clients get the result.
void Coordinator::stop() {
  end_all_undecided(
      Status::unavailable("the coordinator of " + context_.own_name() + " is stopped"));
  give_up_aborts(kNever);
  send_ends();
  is_running_ = false;
  unfinished_.stop();
  for (Outbox& outbox : outboxes_) {
    outbox.prepares.clear();
    drop_commits_to_send(outbox);
  }
}

std::size_t Coordinator::index_of(ReplicaId member) const {
  std::size_t index = 0;
  while (index < context_.members.size() && context_.members[index].id != member) ++index;
  RKV_CHECK(index < context_.members.size(), "the replica is another member of the cluster");
  return index;
}

// ---- A write begins -----------------------------------------------------------------------------

Status Coordinator::refusal_reason(std::string_view command) const {
  if (!is_running_) {
    return Status::unavailable("the coordinator of " + context_.own_name() + " is stopped");
  }
  if (!context_.participant_is_running) {
    return Status::unavailable("the participant of " + context_.own_name() + " is stopped");
  }
  std::string reason = context_.overload_reason(command);
  if (reason.empty()) reason = context_.who_is_down();
  if (!reason.empty()) return Status::unavailable(std::move(reason));
  return Status();
}

void Coordinator::add(const Origin& origin, Submission submission) {
  Status status = refusal_reason(*submission.command);
  const Options& options = context_.options;
  const std::size_t size = submission.command->size();
  if (status.ok() &&
      (writes_.size() >= options.waiting_max || unfinished_.size() >= options.unfinished_max ||
       writes_bytes_ + size > options.waiting_bytes_max)) {
    status = Status(StatusCode::kBusy, "too many writes wait at " + context_.own_name());
  }
  if (!status.ok()) {
    tell_origin(origin, status, false);
    return;
  }
  const Serial serial = next_serial_++;
  Write& write = writes_[serial];
  write.serial = serial;
  write.origin = origin;
  write.submission = std::move(submission);
  write.timestamp = {context_.tick_clock(), options.self};
  write.came_at = context_.now;
  writes_bytes_ += size;
  undecided_.push_back(serial);
  try_to_lock(write);
}

void Coordinator::add_submitted(ReplicaId from, const TxnSubmit& message) {
  Inbox& inbox = inboxes_[index_of(from)];
  if (message.incarnation < inbox.incarnation) return;
  if (message.incarnation > inbox.incarnation) inbox = {message.incarnation, 1, {}};
  inbox.ended_below = std::max(inbox.ended_below, message.ended_below);
  inbox.seen.erase(inbox.seen.begin(), inbox.seen.lower_bound(inbox.ended_below));
  if (message.number < inbox.ended_below || !inbox.seen.insert(message.number).second) return;
  for (const Submission& each : message.submissions) {
    add({from, message.incarnation, each.proposal}, each);
  }
}

void Coordinator::hold_back(Write& write) {
  write.state = Write::State::kHeldBack;
  held_back_.push_back(write.serial);
}

void Coordinator::try_to_lock(Write& write) {
  // The limit applies before the write has any lock: a write with locks must not wait for one that
  // may be waiting for it.
  if (context_.is_paused || open_.size() >= context_.options.voting_max) return hold_back(write);
  write.state = Write::State::kWaiting;
  const auto result = context_.locks.acquire(claim_of(write), write.submission.keys, true, woken_);
  RKV_CHECK(result != LockTable::Result::kDies,
            "a write that holds nothing may wait for any other");
  if (result == LockTable::Result::kGranted) begin_voting(write);
}

void Coordinator::granted(const Claim& claim) {
  Write* const write = writes_.find(claim.id.number);
  if (write == nullptr) return;  // it has ended since
  RKV_CHECK(write->state == Write::State::kWaiting, "only a waiting write is granted locks");
  if (!context_.is_paused) return begin_voting(*write);
  context_.locks.release(claim, woken_);
  hold_back(*write);
}

void Coordinator::begin_voting(Write& write) {
  const Submission& submission = write.submission;
  auto transaction = std::make_shared<Txn>();
  transaction->id = {context_.options.self, context_.incarnation, next_number_++};
  transaction->timestamp = write.timestamp;
  transaction->origin = write.origin;
  transaction->operation = submission.operation;
  transaction->keys = submission.keys;
  transaction->command = submission.command;
  write.state = Write::State::kVoting;
  write.transaction = std::move(transaction);
  write.began_at = context_.now;
  write.sent = write.yes = write.no = 0;
  open_[write.transaction->id.number] = &write;
  write.is_checked = false;
  if (submission.operation.client == 0) return ask_for_votes(write);
  // This replica has held the lock until now, so it knows every commit of these keys that it has
  // voted for. No other coordinator can have made the same write without its knowledge.
  const protocol::CallId check = context_.next_check();
  checks_[check] = write.transaction->id.number;
  const bool is_own = write.origin.replica == context_.options.self;
  participant_.add_check(check, submission.operation, is_own ? submission.proposal : 0,
                         submission.keys.front());
}

// Only a new operation gets votes. The others commit what all have voted for if this replica is
// lost. By then they may have forgotten an earlier commit of the operation.
void Coordinator::ask_for_votes(Write& write) {
  write.is_checked = true;
  for (Outbox& outbox : outboxes_) outbox.prepares.push_back(write.transaction);
  decide_if_all_agree(write);
}

bool Coordinator::checked(const protocol::Checked& checked) {
  const auto check = checks_.find(checked.check);
  if (check == checks_.end()) return false;
  Write* const* const open = open_.find(check->second);
  checks_.erase(check);
  if (open == nullptr) return true;  // it was for an earlier attempt
  Write& write = **open;
  if (checked.is_full) {
    end(write, Status(StatusCode::kBusy, "there is no room to remember another write for retries"),
        false);
  } else if (checked.is_known) {
    end(write, Status(), true);
  } else {
    ask_for_votes(write);
  }
  return true;
}

// ---- Votes and the decision ---------------------------------------------------------------------

void Coordinator::answered(const Outgoing& outgoing, const TxnPrepared& answer) {
  if (!context_.is_member(outgoing.to)) return;  // it has left meanwhile
  Outbox& outbox = outbox_of(outgoing.to);
  --outbox.prepares_in_flight;
  outbox.bytes_in_flight -= outgoing.bytes;
  outbox.voted_at = context_.now;
  for (std::size_t i = 0; i < outgoing.ids.size(); ++i) {
    const Vote given = i < answer.votes.size() ? answer.votes[i] : Vote::kRefused;
    vote(outgoing.to, outgoing.ids[i], given, answer.reason);
  }
}

void Coordinator::late_votes(ReplicaId from, const TxnVotes& message) {
  for (const LateVote& late : message.votes) vote(from, late.id, late.vote, message.reason);
}

void Coordinator::vote(ReplicaId from, const TxnId& id, Vote vote, const std::string& reason) {
  if (id.coordinator != context_.options.self || id.incarnation != context_.incarnation) return;
  Write* const* const open = open_.find(id.number);
  if (open == nullptr) {  // it is decided, or has ended
    if (vote == Vote::kConflict || vote == Vote::kRefused) abort_is_final(id);
    return;
  }
  Write& write = **open;
  switch (vote) {
    case Vote::kYes:
      write.yes |= bit_of(from);
      decide_if_all_agree(write);
      break;
    case Vote::kWaits:
      break;
    case Vote::kConflict:
      write.no |= bit_of(from);
      back_off(write);
      break;
    case Vote::kRefused:
      write.no |= bit_of(from);
      end(write, Status::unavailable(reason), false);
      break;
  }
}

void Coordinator::decide_if_all_agree(Write& write) {
  if (write.yes != all_members()) return;
  const TxnId& id = write.transaction->id;
  write.state = Write::State::kDeciding;
  open_.erase(id.number);
  deciding_[id.number] = &write;
  RKV_FAILPOINT(twopc_before_decision);
  const std::uint64_t record =
      context_.ledger.append_commit(Record::Type::kDecided, write.transaction, 0);
  unfinished_.add(id, {record, false, all_members()});
  context_.locks.is_ending(claim_of(write));
}

void Coordinator::decided(const TxnPtr& transaction) {
  const TxnId& id = transaction->id;
  RKV_FAILPOINT(twopc_after_decision);
  Write* const* const deciding =
      id.incarnation == context_.incarnation ? deciding_.find(id.number) : nullptr;
  if (deciding != nullptr) {
    Write& write = **deciding;
    deciding_.erase(id.number);
    tell_origin_committed(write);
    context_.locks.release(claim_of(write), woken_);
    erase(write);
  }
  if (!unfinished_.decided(id)) return;  // the role has stopped since
  for (Outbox& outbox : outboxes_) outbox.outcomes.push_back({id, Decision::kCommit});
}

// ---- An attempt fails ---------------------------------------------------------------------------

void Coordinator::back_off(Write& write) {
  ++conflicts_;
  abort(write);
  context_.locks.release(claim_of(write), woken_);
  // Through this abort the older write may have got the lock here. If so, this one waits just until
  // the older one ends.
  if (is_locked_by_another(write)) {
    try_to_lock(write);
    return;
  }
  const Options& options = context_.options;
  constexpr int kDoublingsMax = 10;
  const Duration rest = options.retry_min * (1 << std::min(write.conflicts++, kDoublingsMax));
  write.state = Write::State::kBackingOff;
  resting_.emplace(context_.now + std::min(rest, options.retry_max), write.serial);
}

bool Coordinator::is_locked_by_another(const Write& write) const {
  const std::vector<std::string>& keys = write.submission.keys;
  return std::ranges::any_of(keys, [this](const std::string& key) {
    const Claim* const holder = context_.locks.holder(key);
    return holder != nullptr && holder->id.coordinator != context_.options.self;
  });
}

void Coordinator::end(const Write& write, const Status& status, bool is_repeated) {
  switch (write.state) {
    case Write::State::kVoting:
      if (!is_repeated) ++aborted_;
      abort(write);
      if (may_be_committed_by_others(write)) return keep_abort_open(write, status);
      [[fallthrough]];
    case Write::State::kWaiting:
      context_.locks.release(claim_of(write), woken_);
      break;
    case Write::State::kHeldBack:
    case Write::State::kBackingOff:
      break;
    case Write::State::kDeciding:
      RKV_CHECK(false, "a decided write does not fail");
  }
  tell_origin(write.origin, status, is_repeated);
  erase(write);
}

// Other tables may still have its serial: they find no write for it.
void Coordinator::erase(const Write& write) {
  writes_bytes_ -= write.submission.command->size();
  writes_.erase(write.serial);
}

void Coordinator::end_all_undecided(const Status& status) {
  std::vector<Serial> undecided;
  writes_.for_each([&undecided](Serial serial, const Write& write) {
    if (write.state != Write::State::kDeciding) undecided.push_back(serial);
  });
  for (const Serial serial : undecided) {
    if (const Write* const write = writes_.find(serial)) end(*write, status, false);
  }
}

void Coordinator::tell_origin_committed(const Write& write) {
  // Another origin learns it as a participant.
  if (write.origin.replica == context_.options.self) {
    context_.finish(write.origin.proposal, Status());
  }
}

void Coordinator::tell_origin(const Origin& origin, const Status& status, bool is_repeated) {
  if (origin.replica == context_.options.self) {
    context_.finish(origin.proposal, status);
    return;
  }
  SubmissionEnd end{origin.proposal, SubmissionEnd::What::kNotAvailable, status.reason()};
  if (is_repeated) end.what = SubmissionEnd::What::kRepeated;
  if (status.code() == StatusCode::kBusy) end.what = SubmissionEnd::What::kBusy;
  ends_[{origin.replica, origin.incarnation}].push_back(std::move(end));
}

// ---- Acknowledgements ---------------------------------------------------------------------------

void Coordinator::answered(const Outgoing& outgoing, const TxnDecided& answer) {
  if (!context_.is_member(outgoing.to)) return;  // it has left meanwhile
  Outbox& outbox = outbox_of(outgoing.to);
  --outbox.decides_in_flight;
  if (!answer.refused.empty()) {
    resend(outgoing);
    return;
  }
  for (const OutcomeOf& each : outgoing.outcomes) {
    if (each.decision == Decision::kCommit) unfinished_.acknowledged(each.id, bit_of(outgoing.to));
    if (each.decision == Decision::kAbort) abort_is_heard(each.id);
  }
}

void Coordinator::resend(const Outgoing& outgoing) {
  Outbox& outbox = outbox_of(outgoing.to);
  outbox.outcomes.insert(outbox.outcomes.begin(), outgoing.outcomes.begin(),
                         outgoing.outcomes.end());
  outbox.outcomes_again_at = context_.now + context_.options.resend_after;
  if (!is_running_ || !context_.member(outgoing.to).up) drop_commits_to_send(outbox);
}

// ---- Failed messages ----------------------------------------------------------------------------

void Coordinator::failed(const Outgoing& outgoing, const std::string& reason) {
  if (!context_.is_member(outgoing.to)) return;  // it has left meanwhile
  Outbox& outbox = outbox_of(outgoing.to);
  if (outgoing.tag == kTxnDecide) {
    --outbox.decides_in_flight;
    resend(outgoing);
    return;
  }
  --outbox.prepares_in_flight;
  outbox.bytes_in_flight -= outgoing.bytes;
  for (const TxnId& id : outgoing.ids) {
    if (id.incarnation != context_.incarnation) continue;
    const Write* const* const open = open_.find(id.number);
    if (open == nullptr) continue;
    end(**open, Status::unavailable(Context::name(outgoing.to) + " has not voted: " + reason),
        false);
  }
}

void Coordinator::participant_stopped() {
  end_all_undecided(
      Status::unavailable("the participant of " + context_.own_name() + " is stopped"));
}

KnownOutcome Coordinator::known_outcome(const TxnId& id) {
  if (!is_running_ || id.incarnation > context_.incarnation) return KnownOutcome::kUnknown;
  if (const UnfinishedCommits::Commit* const commit = unfinished_.find(id)) {
    return commit->is_durable ? KnownOutcome::kCommitted : KnownOutcome::kUnknown;
  }
  const bool is_open = id.incarnation == context_.incarnation &&
                       (open_.contains(id.number) || deciding_.contains(id.number));
  return is_open ? KnownOutcome::kUnknown : KnownOutcome::kAborted;
}

// ---- Time ---------------------------------------------------------------------------------------

// kNever if the member has voted. A vote waits behind earlier ones, and its command needs time on a
// slow link. The timeout of the request still holds.
TimePoint Coordinator::vote_deadline(const Write& write, std::size_t member) const {
  constexpr Duration kTimeOfKib = milliseconds(8);  // at 1 Mbit/s
  if ((write.yes & (1U << member)) != 0) return kNever;
  const Outbox& outbox = outboxes_[member];
  return std::max(write.began_at, outbox.voted_at) + context_.options.vote_timeout +
         kTimeOfKib * static_cast<std::int64_t>(outbox.bytes_in_flight >> 10U);
}

TimePoint Coordinator::vote_deadline(const Write& write) const {
  TimePoint first = kNever;
  for (std::size_t i = 0; i < outboxes_.size(); ++i)
    first = std::min(first, vote_deadline(write, i));
  return first == kNever ? write.began_at + context_.options.vote_timeout : first;
}

std::string Coordinator::who_has_not_voted(const Write& write) const {
  for (std::size_t i = 0; write.is_checked && i < context_.members.size(); ++i) {
    if (vote_deadline(write, i) == vote_deadline(write)) {
      return Context::name(context_.members[i].id) + " has not voted within " +
             std::to_string(context_.options.vote_timeout.ms()) + " ms";
    }
  }
  return "the state has not answered in time whether the write was made before";
}

std::string Coordinator::why_waiting(const Write& write) const {
  if (write.state == Write::State::kVoting &&
      context_.now - write.began_at >= context_.options.vote_timeout)
    return who_has_not_voted(write);
  if (context_.is_paused) return "the members of the cluster are changing";
  for (const std::string& key : write.submission.keys) {
    const Claim* const holder = context_.locks.holder(key);
    if (holder == nullptr || holder->id.coordinator == context_.options.self) continue;
    return "its key is locked by a transaction that " + Context::name(holder->id.coordinator) +
           " coordinates";
  }
  return "older writes of its key have taken too long";
}

void Coordinator::tick() {
  const Options& options = context_.options;
  while (!open_.empty()) {
    const Write& oldest = *open_.front().second;
    if (vote_deadline(oldest) > context_.now) break;
    end(oldest, Status::unavailable(who_has_not_voted(oldest)), false);
  }
  while (const Write* const oldest = oldest_undecided()) {
    if (oldest->came_at + options.request_timeout > context_.now) break;
    end(*oldest, Status::unavailable(why_waiting(*oldest)), false);
  }
  give_up_aborts(context_.now);
  while (!resting_.empty() && resting_.begin()->first <= context_.now) {
    const Serial serial = resting_.begin()->second;
    resting_.erase(resting_.begin());
    if (Write* const write = writes_.find(serial)) try_to_lock(*write);
  }
}

const Coordinator::Write* Coordinator::oldest_undecided() {
  while (!undecided_.empty()) {
    const Write* const write = writes_.find(undecided_.front());
    if (write != nullptr && write->state != Write::State::kDeciding) return write;
    undecided_.pop_front();
  }
  return nullptr;
}

TimePoint Coordinator::next_tick() {
  const Options& options = context_.options;
  TimePoint next = resting_.empty() ? kNever : resting_.begin()->first;
  next = std::min(next, next_abort_deadline());
  if (!open_.empty()) {
    next = std::min(next, vote_deadline(*open_.front().second));
  }
  if (const Write* const oldest = oldest_undecided()) {
    next = std::min(next, oldest->came_at + options.request_timeout);
  }
  for (const Outbox& outbox : outboxes_) {
    if (!outbox.outcomes.empty() && outbox.outcomes_again_at > context_.now) {
      next = std::min(next, outbox.outcomes_again_at);
    }
  }
  return next;
}

// ---- Sending ------------------------------------------------------------------------------------

// Every transaction below this mark is finished: committed everywhere, or aborted for good.
TxnMark Coordinator::finished_below() {
  TxnMark mark{context_.incarnation, next_number_};
  if (!open_.empty()) mark.number = open_.front().first;
  return std::min(mark, unfinished_.first().value_or(mark));
}

void Coordinator::flush() {
  send_ends();
  if (!is_running_) return;
  while (!context_.is_paused && !held_back_.empty() && open_.size() < context_.options.voting_max) {
    const Serial serial = held_back_.front();
    held_back_.pop_front();
    if (Write* const write = writes_.find(serial)) try_to_lock(*write);
  }
  for (std::size_t member = 0; member < outboxes_.size(); ++member) {
    if (!context_.members[member].up) continue;
    send_outcomes(member);
    send_prepares(member);
  }
}

void Coordinator::send_outcomes(std::size_t member) {
  Outbox& outbox = outboxes_[member];
  const Options& options = context_.options;
  if (context_.now < outbox.outcomes_again_at) return;
  while (!outbox.outcomes.empty() && outbox.decides_in_flight < options.messages_in_flight_max) {
    const std::size_t count = std::min(outbox.outcomes.size(), kDecisionsMax);
    const auto end = outbox.outcomes.begin() + static_cast<std::ptrdiff_t>(count);
    std::vector<OutcomeOf> outcomes(outbox.outcomes.begin(), end);
    outbox.outcomes.erase(outbox.outcomes.begin(), end);
    ++outbox.decides_in_flight;
    auto message =
        std::make_shared<TxnDecide>(TxnDecideFields{context_.clock(), finished_below(), outcomes});
    context_.send(std::move(message),
                  {kTxnDecide, context_.members[member].id, {}, std::move(outcomes), {}});
  }
}

void Coordinator::send_prepares(std::size_t member) {
  Outbox& outbox = outboxes_[member];
  const Options& options = context_.options;
  while (!outbox.prepares.empty() && outbox.prepares_in_flight < options.messages_in_flight_max) {
    TxnPrepareFields fields{context_.clock(), finished_below(), {}};
    std::vector<TxnId> ids;
    std::size_t bytes = 0;
    while (!outbox.prepares.empty() && ids.size() < options.message_transactions_max) {
      TxnPtr& next = outbox.prepares.front();
      Write* const* const open = open_.find(next->id.number);
      if (open != nullptr) {  // it was not aborted meanwhile
        if (!ids.empty() && bytes + next->command->size() > options.message_bytes_max) break;
        bytes += next->command->size();
        (*open)->sent |= 1U << member;
        ids.push_back(next->id);
        fields.transactions.push_back(std::move(next));
      }
      outbox.prepares.pop_front();
    }
    if (ids.empty()) return;
    ++outbox.prepares_in_flight;
    outbox.bytes_in_flight += bytes;
    context_.send(std::make_shared<TxnPrepare>(std::move(fields)),
                  {kTxnPrepare, context_.members[member].id, std::move(ids), {}, {}, 0, bytes});
  }
}

void Coordinator::send_ends() {
  for (auto& [to, ends] : std::exchange(ends_, {})) {
    // A member may call this replica a moment before it can be called. Without the report, its
    // clients would wait for their timeout.
    if (context_.is_member(to.first) && !context_.member(to.first).up) {
      std::erase_if(ends_, [&to = to](const auto& older) { return older.first.first == to.first; });
      if (ends.size() <= context_.options.waiting_max) ends_[to] = std::move(ends);
      continue;
    }
    for (std::size_t first = 0; first < ends.size(); first += kBatchCommandsMax) {
      const std::size_t last = std::min(ends.size(), first + kBatchCommandsMax);
      TxnEndedFields fields{context_.clock(), to.second, {}};
      fields.ends.assign(ends.begin() + static_cast<std::ptrdiff_t>(first),
                         ends.begin() + static_cast<std::ptrdiff_t>(last));
      context_.send(std::make_shared<TxnEnded>(std::move(fields)),
                    {kTxnEnded, to.first, {}, {}, {}});
    }
  }
}

void Coordinator::describe(View& view) const {
  view.voting = open_.size() + deciding_.size();
  view.waiting = writes_.size() - view.voting;
  view.unacknowledged = unfinished_.size();
  view.conflicts = conflicts_;
  view.aborted = aborted_;
}

}  // namespace rkv::twopc
