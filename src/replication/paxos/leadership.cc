#include "replication/paxos/leadership.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rkv::paxos {

Leadership::Leadership(Context& context, std::unique_ptr<Proposer> proposer,
                       Submissions& submissions, Reads& reads)
    : context_(context),
      proposer_(std::move(proposer)),
      submissions_(submissions),
      reads_(reads),
      lease_(context.options, context.quorum.size(), context.quorum.majority()),
      began_at_(context.now),
      followed_at_(context.now),
      pace_(context.options),
      progress_at_(context.now) {
  context_.for_each_follower([this](ReplicaId peer) {
    Follower follower;
    follower.id = peer;
    follower.next = proposer_->chosen() + 1;
    followers_.push_back(follower);
  });
  begin_phase_two();
}

// Waits until this replica has learned everything that is chosen. There may be a member list in it,
// and then this ballot is over.
void Leadership::begin_phase_two() {
  if (proposer_->is_leading() || context_.learner.learned() < proposer_->chosen()) return;
  proposer_->begin_phase_two();
  // This replica's acceptor has promised the ballot, and follows it unless it has promised a higher
  // one since.
  if (!context_.acceptor.follow(ballot(), context_.now)) return;
  for (Slot slot = proposer_->chosen() + 1; slot < proposer_->next(); ++slot) {
    vote_for_own(slot, proposer_->value(slot));
  }
}

Leadership::Follower& Leadership::follower(ReplicaId id) {
  const auto found =
      std::ranges::find_if(followers_, [id](const Follower& each) { return each.id == id; });
  RKV_CHECK(found != followers_.end(), "a follower is another member");
  return *found;
}

std::optional<Slot> Leadership::learned_by(ReplicaId id) const {
  const auto found = std::ranges::find_if(
      followers_, [id](const Follower& each) { return each.id == id && each.up; });
  return found == followers_.end() ? std::nullopt : std::optional(found->learned);
}

void Leadership::vote_for_own(Slot slot, const Value& value) {
  Acceptor& acceptor = context_.acceptor;
  if (!acceptor.is_running()) return;
  if (!acceptor.accept(ballot(), slot, value, context_.learner.learned())) {
    owes_votes_ = true;
    return;
  }
  const protocol::SyncPoint sync = context_.this_sync();
  if (!own_votes_.empty() && own_votes_.back().sync == sync &&
      own_votes_.back().first + own_votes_.back().count == slot) {
    ++own_votes_.back().count;
    own_votes_.back().bytes += value.size();
  } else {
    own_votes_.push_back({sync, slot, 1, value.size(), context_.now});
  }
}

void Leadership::vote_for_open_slots() {
  owes_votes_ = false;
  if (!follow_self()) return;
  const Slot first = std::max(chosen(), context_.learner.learned()) + 1;
  for (Slot slot = first; slot < proposer_->next(); ++slot) {
    // Earlier votes are counted already, or will be when their sync is done.
    const Acceptor::Vote* own = context_.acceptor.vote(slot);
    if (own == nullptr || own->ballot != ballot()) vote_for_own(slot, proposer_->value(slot));
  }
}

SubmittedFields Leadership::take(const SubmitFields& fields) {
  SubmittedFields answer{0, ballot(), {}};
  const Options& options = context_.options;
  if (!is_serving()) {
    answer.reason = "the leader has not learned yet all values chosen before it";
    return answer;
  }
  const std::string overload_reason = context_.overload_reason();
  for (const Value& value : fields.values) {
    if (!context_.may_propose(value)) {
      answer.reason = overload_reason;
      break;
    }
    if (taken_.size() >= options.waiting_max ||
        taken_.bytes() + passed_.bytes() >= options.waiting_bytes_max) {
      answer.reason = "too many writes are waiting at the leader";
      break;
    }
    taken_.push(value, context_.now + options.request_timeout);
    ++answer.taken;
  }
  return answer;
}

void Leadership::refuse_read_index(protocol::CallId call) {
  context_.respond(call, std::make_shared<ReadIndexAnswer>(ReadIndexAnswerFields{false, 0}));
}

void Leadership::ask_read_index(protocol::CallId call) {
  if (!is_serving()) return refuse_read_index(call);
  reads_waiting_.push_back({context_.now, read_index(), call, {}});
}

void Leadership::has_clients(ReplicaId replica) {
  for (Follower& each : followers_) {
    if (each.id == replica) each.prompt_until = context_.now + protocol::kPromptTime;
  }
}

// This leader may have learned values from others beyond those chosen by its own proposals, and a
// client may have seen those values.
Slot Leadership::read_index() const { return std::max(chosen(), context_.learner.learned()); }

void Leadership::answered(const Outgoing& outgoing, const AcceptedFields& answer) {
  if (outgoing.ballot != ballot()) return;
  Follower& from = follower(outgoing.to);
  --from.in_flight(outgoing);
  from.up = true;
  if (answer.chosen > from.learned) {
    from.learned = answer.chosen;
    from.learned_at = context_.now;
  }
  if (answer.promised > ballot()) {
    is_preempted_ = true;
    return;
  }
  from.follows = answer.promised == ballot();
  if (!from.follows) {
    // Its acceptor is stopped, or it cannot call this leader. It has given no vote and no lease.
    if (outgoing.count > 0) from.next = std::min(from.next, outgoing.first);
    from.values_again_at = context_.now + context_.options.heartbeat;
    return;
  }
  if (context_.quorum.contains(outgoing.to)) heard_from(outgoing.to, outgoing.sent_at);
  const std::size_t taken = std::min<std::size_t>(answer.taken, outgoing.count);
  proposer_->add_votes(outgoing.to, outgoing.first, taken);
  if (outgoing.count > 0) from.takes_values = taken == outgoing.count;
  if (taken == outgoing.count) return;
  // It accepts no more for now: its log is full, or it lags.
  from.next = std::min(from.next, outgoing.first + taken);
  from.values_again_at = context_.now + context_.options.heartbeat;
}

void Leadership::heard_from(ReplicaId voter, TimePoint sent_at) {
  const TimePoint before = lease_.majority_heard_at();
  lease_.heard_from(context_.quorum.index_of(voter), sent_at);
  if (lease_.majority_heard_at() <= before) return;
  followed_at_ = context_.now;
  if (voter != context_.options.self)
    pace_.saw_round_trip(context_.now - lease_.majority_heard_at());
}

void Leadership::failed(const Outgoing& outgoing) {
  if (outgoing.ballot != ballot()) return;
  Follower& to = follower(outgoing.to);
  --to.in_flight(outgoing);
  if (outgoing.count > 0) {
    to.next = std::min(to.next, outgoing.first);
    to.takes_values = false;
  }
  if (outgoing.is_heartbeat) {
    to.follows = false;
  } else {
    to.reported_chosen = 0;
  }
  to.values_again_at = context_.now + context_.options.heartbeat;
  to.heartbeat_at = std::max(to.heartbeat_at, context_.now + context_.options.heartbeat / 2);
}

void Leadership::persisted(protocol::SyncPoint sync) {
  while (!own_votes_.empty() && own_votes_.front().sync <= sync) {
    const OwnVotes& votes = own_votes_.front();
    proposer_->add_votes(context_.options.self, votes.first, votes.count);
    own_votes_.pop_front();
  }
}

void Leadership::peer_is_up(ReplicaId peer, bool up) {
  for (Follower& each : followers_) {
    if (each.id != peer) continue;
    if (up && !each.up) each.heartbeat_at = context_.now;
    if (!up) each.learned = 0;  // after a crash it may know less
    each.up = up;
  }
}

void Leadership::learn() {
  begin_phase_two();
  Learner& learner = context_.learner;
  // Every value chosen at a lower ballot was proposed again at this one. So a different value was
  // chosen at a higher ballot, and this leader must not report its own values up to there as
  // chosen.
  for (Slot slot = chosen() + 1; slot <= learner.learned() && proposer_->has_value(slot); ++slot) {
    if (slot <= learner.truncated() || !(learner.value(slot) == proposer_->value(slot))) {
      is_preempted_ = true;
      return;
    }
  }
  while (learner.learned() < chosen() && proposer_->has_value(learner.learned() + 1)) {
    const Slot slot = learner.learned() + 1;
    const Acceptor::Vote* own = context_.acceptor.vote(slot);
    if (own != nullptr && own->ballot == ballot()) {
      learner.learn(own->value);
    } else {
      context_.learn_and_record(proposer_->value(slot));
    }
  }
  // If this leader has missed values, the learner now knows that more slots are chosen.
  learner.learn_up_to(chosen(), Ballot{}, context_.acceptor);
  proposer_->learned(learner.learned());
}

bool Leadership::follow_self() {
  if (!context_.acceptor.follow(ballot(), context_.now)) return false;
  heard_from(context_.options.self, context_.now);
  return true;
}

void Leadership::flush() {
  last_message_.reset();
  const bool may_propose = follow_self() || !context_.acceptor.is_running();
  if (owes_votes_) vote_for_open_slots();
  pace_.chosen(chosen(), context_.now);
  if (is_serving() && may_propose) propose_waiting();
  find_read_indexes();
  for (Follower& each : followers_) send_to(each);
  note_progress();
}

// Whether a new member that still learns needs the values that will be truncated next. A slow voter
// holds nobody up: the log on disk or a state transfer serves it.
bool Leadership::must_wait_for_learner() const {
  const Options& options = context_.options;
  const Learner& learner = context_.learner;
  const Slot kept = learner.learned() - learner.truncated();
  if (learner.kept_bytes() < options.kept_bytes / 2 && kept < options.kept_slots / 2) return false;
  const Slot middle = learner.truncated() + kept / 2;
  return std::ranges::any_of(followers_, [&](const Follower& each) {
    const bool learns = each.up && context_.now - each.learned_at < options.lag_patience;
    return learns && !context_.quorum.contains(each.id) && each.learned > learner.truncated() &&
           each.learned < middle;
  });
}

// Proposes alternately values from other replicas and from this replica's clients.
void Leadership::propose_waiting() {
  const std::string overload_reason = context_.overload_reason();
  if (!overload_reason.empty()) {
    const auto may_propose = [this](const Value& value) { return context_.may_propose(value); };
    submissions_.refuse_waiting("the leader takes no writes now: " + overload_reason, may_propose);
    // Writes that free space must not wait behind others.
    taken_.put_first(may_propose);
    passed_.put_first(may_propose);
  }
  // A change of members is finished when an entry above the list is chosen.
  const Slot list = context_.members.slot;
  if (list != 0 && proposer_->next() == list + 1) propose(Value());
  taken_.drop_expired(context_.now);
  passed_.drop_expired(context_.now);
  if (must_wait_for_learner() || context_.has_backlog()) return;
  while (!passed_.empty() && context_.may_propose(passed_.front())) {
    if (has_room_for(passed_.front())) {
      propose(passed_.pop());
    } else if (pace_.long_bytes() == 0) {
      return;  // short values fill the window, and must not starve this one
    } else {
      break;
    }
  }
  for (bool took = true; std::exchange(took, false);) {
    // The same list would be void, and end this ballot too.
    while (!taken_.empty() && !taken_.front().is_no_op() &&
           taken_.front() == context_.members_value)
      taken_.pop();
    if (!taken_.empty() && may_take_next(taken_.front())) {
      propose_or_pass(taken_.pop());
      took = true;
    }
    if (submissions_.has_waiting() && may_take_next(submissions_.next_waiting())) {
      propose_or_pass(submissions_.give_next(ballot()));
      took = true;
    }
  }
}

// Long values take no room from short ones. One long value may always be open.
bool Leadership::has_room_for(const Value& value) const {
  const std::size_t most = context_.options.window_bytes_max;
  if (value.size() <= context_.options.short_value_bytes)
    return proposer_->has_room(value.size(), std::min(pace_.bytes() + pace_.long_bytes(), most));
  return proposer_->has_room(value.size(), pace_.long_bytes() == 0 ? most : pace_.bytes());
}

void Leadership::propose_or_pass(Value value) {
  const bool is_short = value.size() <= context_.options.short_value_bytes;
  if (is_short || (passed_.empty() && has_room_for(value))) return propose(std::move(value));
  passed_.push(std::move(value), context_.now + context_.options.request_timeout);
}

// A member list needs an entry of this ballot that is chosen before it: otherwise another leader
// might change the members at the same time. A no-op is such an entry.
bool Leadership::may_take_next(const Value& value) {
  if (!context_.may_propose(value)) return false;
  if (value.size() <= context_.options.short_value_bytes && !has_room_for(value)) return false;
  if (members_of(value, context_.options) == nullptr || chosen() > proposer_->inherited()) {
    return true;
  }
  if (proposer_->next() == proposer_->inherited() + 1) propose(Value());
  return false;
}

void Leadership::propose(Value value) {
  const Slot slot = proposer_->next();
  proposer_->propose(std::move(value));
  pace_.proposed(slot, proposer_->value(slot).size(), context_.now);
  vote_for_own(slot, proposer_->value(slot));
}

// A read index may be used while the lease holds. Without a lease, a majority must have answered a
// message that was sent after the read came: this proves that no other replica had become leader
// before.
void Leadership::find_read_indexes() {
  if (is_serving()) {
    for (const Reads::Waiting& read : reads_.take_fresh()) {
      reads_waiting_.push_back({read.second, read_index(), 0, read});
    }
  }
  if (reads_waiting_.empty()) return;
  const bool has_lease = context_.now < lease_.holds_until();
  const TimePoint heard_at = lease_.majority_heard_at();
  while (!reads_waiting_.empty()) {
    const ReadWaiting& first = reads_waiting_.front();
    if (!has_lease && heard_at < first.came_at) {
      if (context_.now - first.came_at < context_.options.request_timeout) break;
      first.call == 0 ? reads_.refuse(first.read, kNoMajorityInTime)
                      : refuse_read_index(first.call);
    } else if (first.call == 0) {
      reads_.set_index(first.read, first.index);
    } else {
      context_.respond(first.call,
                       std::make_shared<ReadIndexAnswer>(ReadIndexAnswerFields{true, first.index}));
    }
    reads_waiting_.pop_front();
  }
  if (!reads_waiting_.empty()) round_wanted_at_ = reads_waiting_.back().came_at;
}

// The values that this follower is sent next: those of consecutive slots that it has not voted for.
std::size_t Leadership::values_to_send(const Follower& to, Slot* first) const {
  const Options& options = context_.options;
  if (!to.up || context_.now < to.values_again_at) return 0;
  // Nobody votes above a member list that it does not know. So when such a vote counts, a majority
  // of the new members has the list, and those that have left are not needed any more.
  if (to.learned < context_.members.slot) return 0;
  if (to.values_in_flight >= 2 * options.messages_in_flight_max) return 0;
  // A follower that is only a little slower keeps up with the quickest one. If it missed a value,
  // its Fetch would also bring the later ones a second time.
  const auto is_ahead = [&](const Follower& each) {
    return each.next > to.next ||
           (each.values_in_flight > 0 && each.values_in_flight < options.messages_in_flight_max);
  };
  if (to.values_in_flight >= options.messages_in_flight_max &&
      std::ranges::none_of(followers_, is_ahead))
    return 0;
  Slot slot = std::max(to.next, chosen() + 1);
  while (slot < proposer_->next() && proposer_->has_vote(slot, to.id)) ++slot;
  *first = slot;
  std::size_t bytes = 0;
  while (slot < proposer_->next() && slot - *first < options.message_values_max &&
         !proposer_->has_vote(slot, to.id)) {
    bytes += proposer_->value(slot).size();
    if (slot > *first && bytes > options.message_bytes_max) break;
    ++slot;
  }
  return slot - *first;
}

void Leadership::send_to(Follower& to) {
  const std::size_t in_flight_max = context_.options.messages_in_flight_max;
  Slot first = 0;
  while (const std::size_t count = values_to_send(to, &first)) {
    to.next = first + count;
    send_accept(to, first, count);
  }
  // The follower may have restarted, or could not use the report of chosen slots. So the leader
  // repeats it once with each heartbeat, until the follower has learned them.
  const bool is_silent = to.news_in_flight + to.values_in_flight == 0;
  if (is_silent && context_.now >= to.heartbeat_at) {
    to.reported_chosen = std::min(to.reported_chosen, to.learned);
  }
  send_news(to);
  const bool is_due = context_.now >= to.heartbeat_at || to.sent_at < round_wanted_at_;
  if (is_due && to.heartbeats_in_flight < in_flight_max) send_heartbeat(to);
}

// A report of its own costs both replicas as much as a message with values. So it waits a little
// for the next values, unless somebody waits for it: a client, or a change of members.
void Leadership::send_news(Follower& to) {
  const Options& options = context_.options;
  if (!to.up || context_.now < to.values_again_at || to.reported_chosen >= chosen() ||
      to.news_in_flight >= options.messages_in_flight_max) {
    to.news_at = kNever;
    return;
  }
  to.news_at = std::min(to.news_at, context_.now + options.news_delay);
  const bool is_awaited = context_.now < to.prompt_until || to.learned <= context_.members.slot;
  if (is_awaited || context_.now >= to.news_at) send_accept(to, chosen() + 1, 0);
}

void Leadership::send_accept(Follower& to, Slot first, std::size_t count) {
  to.reported_chosen = chosen();
  to.news_at = kNever;
  to.sent_at = context_.now;
  Outgoing outgoing{kAccept, to.id, ballot(), context_.now, first, count};
  ++to.in_flight(outgoing);
  context_.send(accept_message(first, count), std::move(outgoing));
}

// A heartbeat may overtake values. So it reports only slots that the follower has learned as
// chosen; otherwise the follower would fetch values that are on their way.
void Leadership::send_heartbeat(Follower& to) {
  to.sent_at = context_.now;
  to.heartbeat_at = context_.now + context_.options.heartbeat;
  const Slot known = std::min(chosen(), to.learned);
  Outgoing outgoing{kAccept, to.id, ballot(), context_.now, known + 1, 0, {}, true};
  ++to.in_flight(outgoing);
  context_.send(std::make_shared<Accept>(AcceptFields{ballot(), known + 1, {}, known},
                                         protocol::Urgency::kUrgent),
                std::move(outgoing));
}

protocol::MessagePtr Leadership::accept_message(Slot first, std::size_t count) {
  if (last_message_ != nullptr && last_first_ == first && last_count_ == count) {
    return last_message_;
  }
  AcceptFields fields{ballot(), first, {}, chosen()};
  fields.values.reserve(count);
  for (Slot slot = first; slot < first + count; ++slot) {
    fields.values.push_back(proposer_->value(slot));
  }
  last_message_ = std::make_shared<Accept>(std::move(fields));
  last_first_ = first;
  last_count_ = count;
  return last_message_;
}

void Leadership::note_progress() {
  const Slot progress = chosen() + context_.learner.learned();
  const bool is_idle = is_serving() && proposer_->next() == chosen() + 1;
  if (is_idle || progress != progress_) {
    progress_ = progress;
    progress_at_ = context_.now;
  }
}

// The present turn counts too, although note_progress() comes only at its end.
Duration Leadership::time_without_progress() const {
  return chosen() + context_.learner.learned() == progress_ ? context_.now - progress_at_
                                                            : Duration();
}

TimePoint Leadership::next_tick() const {
  TimePoint next = kNever;
  for (const Follower& each : followers_) {
    const bool may_send = each.heartbeats_in_flight < context_.options.messages_in_flight_max;
    // With too many heartbeats unanswered, the next thing to check is whether to step down.
    const TimePoint heartbeat_at =
        may_send ? each.heartbeat_at : context_.now + context_.options.election_min;
    next = std::min({next, heartbeat_at, each.news_at});
  }
  return next;
}

// The time in which this replica's disk must write its own votes. It grows with their size: a slow
// disk makes writes slow, but is no reason to step down.
Duration Leadership::time_to_write(std::size_t bytes) const {
  constexpr std::int64_t kBytesPerMicrosecond = 2;
  return context_.options.disk_stall_max +
         microseconds(static_cast<std::int64_t>(bytes) / kBytesPerMicrosecond);
}

// The only voter stays: no other replica could lead.
bool Leadership::has_stalled_disk() const {
  return !own_votes_.empty() && context_.quorum.size() > 1 &&
         context_.now - own_votes_.front().since > time_to_write(own_votes_.front().bytes);
}

// Whether the member list wants another leader, which is ready. Only the first leader after the
// list makes way, so that the list has no effect later.
bool Leadership::may_hand_over() const {
  const MembersAt& members = context_.members;
  const ReplicaId wanted = members.list.leader;
  if (wanted == ReplicaId{} || wanted == context_.options.self) return false;
  const bool is_first = proposer_->is_leading() && proposer_->inherited() == members.slot;
  const std::optional<Slot> learned = learned_by(wanted);
  return is_first && chosen() > members.slot && learned && *learned > members.slot;
}

// A follower learns without its disk. So one with a slow or full disk has caught up all the same.
// One behind a slow link hears what is chosen only with the values that are on their way.
bool Leadership::gets_nothing_chosen() const {
  const Duration patience = context_.options.unchosen_max;
  if (!proposer_->is_leading() || time_without_progress() <= patience) return false;
  std::size_t others = 0;
  std::size_t able = 1;
  for (const Follower& each : followers_) {
    if (!each.up || !context_.quorum.contains(each.id)) continue;
    ++others;
    const bool learns = each.learned >= chosen() || context_.now - each.learned_at <= patience;
    const bool receives = each.takes_values && each.values_in_flight > 0;
    if (each.follows && (learns || receives)) ++able;
  }
  // To step down is of no use if the others cannot elect a leader.
  return able < context_.quorum.majority() && others >= context_.quorum.majority();
}

// Whether the voters that are up, and have not refused this leader, are a majority.
bool Leadership::may_have_majority() const {
  std::size_t willing = context_.acceptor.is_running() ? 1 : 0;
  for (const Follower& each : followers_) {
    if (each.follows && context_.is_up(each.id) && context_.quorum.contains(each.id)) ++willing;
  }
  return willing >= context_.quorum.majority();
}

std::string Leadership::must_step_down(bool may_catch_up) const {
  const Options& options = context_.options;
  if (is_preempted_ || context_.acceptor.promised() > ballot())
    return "a higher ballot was promised";
  if (is_over()) return kMembersHaveChanged;
  if (may_hand_over()) return kLeaderMoves;
  if (context_.now - followed_at_ > options.election_max && !may_have_majority()) {
    return "no majority answers";
  }
  if (has_stalled_disk()) return "its own disk stalls";
  if (context_.is_full() && context_.now >= context_.may_make_way_at &&
      std::ranges::any_of(followers_, [this](const Follower& each) {
        const auto reported = context_.peer_has_room.find(each.id);
        return each.up && context_.quorum.contains(each.id) &&
               reported != context_.peer_has_room.end() && reported->second;
      })) {
    return context_.overload_reason() + ", and another replica has room";
  }
  if (!proposer_->is_leading() && !may_catch_up &&
      time_without_progress() > options.election_max * 2) {
    return "it cannot learn the values chosen before";
  }
  if (gets_nothing_chosen()) {
    return "nothing gets chosen, because the others do not catch up: perhaps they cannot call it";
  }
  return {};
}

void Leadership::step_down() {
  for (const ReadWaiting& waiting : reads_waiting_) {
    if (waiting.call == 0) {
      reads_.give_back(waiting.read);
    } else {
      refuse_read_index(waiting.call);
    }
  }
  reads_waiting_.clear();
}

}  // namespace rkv::paxos
