#include "server/members/list_driver.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "base/failpoint.h"
#include "model/cluster/remedies.h"
#include "server/members/member_edits.h"

namespace rkv::members {
namespace {

constexpr Duration kRoundPause = milliseconds(10);
constexpr Duration kQuietTime = seconds(5);          // in which the writes under way end
constexpr Duration kStartPause = milliseconds(200);  // after an attempt that could not begin
constexpr Duration kVotePauseMin = seconds(1);
constexpr Duration kVotePauseMax = seconds(16);

// How long all writes wait for a new replica: until it has the last state, and between its calls.
constexpr Duration kNewcomerStateTime = seconds(10);
constexpr Duration kNewcomerSilenceMax = milliseconds(1500);

void add_if_new(ReplicaId id, std::vector<ReplicaId>& all) {
  if (!std::ranges::contains(all, id)) all.push_back(id);
}

}  // namespace

ListDriver::ListDriver(const ListEnvironment& environment, ListKeeper& keeper,
                       ChangeSender& changes, std::function<void(ReplicaId replica)> has_vote)
    : environment_(environment),
      keeper_(keeper),
      changes_(changes),
      has_vote_(std::move(has_vote)) {}

ListDriver::~ListDriver() { environment_.timers.cancel(timer_); }

// ---- a change begins ----------------------------------------------------------------------------

// Why a replica that the change needs cannot take part; empty: all can.
std::string ListDriver::why_incomplete() const {
  if (environment_.peers.is_up(wanted_.lost))
    return name_of(wanted_.lost) + " is not lost: it answers";
  std::vector<ReplicaId> down = participants();
  std::erase_if(down, [this](ReplicaId id) {
    return id == environment_.cluster.self || environment_.peers.is_up(id);
  });
  if (down.empty()) return {};
  const std::string reason =
      name_of(down.front()) + " is down, and a change of members needs all of them. ";
  const ReplicaId second = down.size() > 1 ? down[1] : wanted_.lost;
  if (second == ReplicaId{}) {
    return reason + "If it is off and never comes back: rkv member remove " +
           std::to_string(down.front().value) + " --lost";
  }
  return reason + "--lost does without one member only, and " + name_of(second) +
         " is down too. If neither comes back, " + kRecoverAloneAdvice;
}

void ListDriver::begin(Change change, Done done) {
  if (stage_ == Stage::kPausing && newcomer_ != ReplicaId{})
    end(Status::unavailable("an operator changes the members"));
  start(std::move(change), std::move(done));
}

void ListDriver::start(Change change, Done done) {
  if (stage_ != Stage::kNone || !keeper_.is_finished()) {
    return done(
        Status::unavailable("another change of members is under way; try again in a moment"), {});
  }
  wanted_ = std::move(change);
  newcomer_ = {};
  has_state_ = is_final_ = false;
  if (const std::string missing = why_incomplete(); !missing.empty()) {
    return done(Status::unavailable(missing), {});
  }
  done_ = std::move(done);
  change_ = environment_.draw();
  const MembersAt& present = keeper_.members();
  next_ = {present.slot + 1, wanted_.next};
  next_.list.after = present.slot;
  pauses_ = next_.list.voters() != keeper_.voters();
  paused_rounds_ = 0;
  asked_.clear();
  committed_ = keeper_.committed();
  ended_ = {};
  deadline_ = environment_.timers.now() + kQuietTime;
  stage_ = Stage::kPausing;
  begin_round(protocol::ListStep::kPause);
}

void ListDriver::begin_vote(ReplicaId replica) {
  start({with_vote(keeper_.members().list, replica), {}, {}},
        [this, replica](const Status& status, const EndedTransactions&) {
          if (!status.ok()) return vote_failed(replica, status);
          vote_pause_ = {};
          has_vote_(replica);
        });
  if (stage_ == Stage::kNone) return;
  newcomer_ = replica;
  newcomer_heard_at_ = environment_.timers.now();
}

void ListDriver::vote_failed(ReplicaId replica, const Status& status) {
  // An attempt that could not begin has stopped no write.
  const bool has_paused = newcomer_ == replica;
  if (has_paused) vote_pause_ = std::clamp(vote_pause_ + vote_pause_, kVotePauseMin, kVotePauseMax);
  next_vote_at_ = environment_.timers.now() + (has_paused ? vote_pause_ : kStartPause);
  if (std::exchange(why_no_vote_, status.reason()) == status.reason() && !has_paused) return;
  environment_.logger.warning("{} gets no vote yet: {}", name_of(replica), status.reason());
}

void ListDriver::follow() {
  const bool waits = newcomer_ != ReplicaId{} && stage_ != Stage::kDeciding;
  if (waits && !environment_.peers.is_up(newcomer_))
    end(Status::unavailable("the new replica is down"));
}

void ListDriver::take(ReplicaId from, const protocol::ListRequest& request, ListKeeper::Done done) {
  const auto step = static_cast<protocol::ListStep>(request.step);
  if (step == protocol::ListStep::kState) return done(wants_state(from, request));
  if (step != protocol::ListStep::kAsk) return keeper_.take(from, request, std::move(done));
  const bool is_open = stage_ != Stage::kNone && change_ == request.change;
  protocol::ListAnswer answer;
  answer.is_done = !is_open && keeper_.members().slot < request.next.slot;
  done(std::move(answer));
}

protocol::ListAnswer ListDriver::wants_state(ReplicaId from, const protocol::ListRequest& request) {
  protocol::ListAnswer answer;
  answer.position = environment_.store.applied();
  const Member* const member = keeper_.members().list.find(from);
  if (member == nullptr || member->votes) {
    answer.reason = name_of(from) + " is not a member that waits for its vote";
    return answer;
  }
  const Position noted_from = changes_.begin(from);
  // After a restart this replica may have other writes at the positions that it has sent.
  const bool is_same_state = request.change == changes_.notes_of(from);
  if (stage_ != Stage::kNone && newcomer_ == from) {
    newcomer_heard_at_ = environment_.timers.now();
    answer.is_done = is_final_;
    has_state_ = is_final_ && is_same_state && environment_.peers.is_up(from) &&
                 request.source == environment_.cluster.self && request.position == answer.position;
    state_at_ = request.position;
  } else if (!request.pauses) {
    answer.is_done =
        answer.position == 0 || environment_.store.durable() >= std::max<Position>(noted_from, 1);
    if (!answer.is_done) environment_.manager.save_soon();
  } else if (environment_.timers.now() < next_vote_at_) {
    answer.reason = why_no_vote_.substr(0, kReasonSizeMax);
  } else if (stage_ == Stage::kNone && is_same_state) {
    begin_vote(from);
  }
  return answer;
}

// ---- rounds -------------------------------------------------------------------------------------

// A lost driver may have given a new replica its vote, and told only that one. It must not go on
// serving with a list that this change supersedes.
std::vector<ReplicaId> ListDriver::participants() const {
  std::vector<ReplicaId> all = keeper_.voters();
  for (const ReplicaId id : keeper_.voters_prepared_for(wanted_.lost)) add_if_new(id, all);
  if (has_state_) add_if_new(newcomer_, all);
  std::erase_if(all, [this](ReplicaId id) { return id == wanted_.lost || id == wanted_.absent; });
  return all;
}

void ListDriver::begin_round(protocol::ListStep step) {
  std::vector<ReplicaId> all = participants();
  // This replica itself decides, and has nothing to wait for.
  if (step == protocol::ListStep::kPrepare) std::erase(all, environment_.cluster.self);
  protocol::ListRequest request;
  request.step = static_cast<std::uint32_t>(step);
  request.change = change_;
  request.present = next_.list.after;
  request.pauses = pauses_;
  request.lost = wanted_.lost;
  if (step == protocol::ListStep::kPause) request.transactions = asked_;
  if (step == protocol::ListStep::kPrepare) {
    request.transactions = committed_;
    request.next = next_;
  }
  const std::uint64_t round = ++round_;
  answers_.clear();
  failure_ = {};
  missing_ = all.size();
  if (all.empty()) return end_round();
  for (const ReplicaId id : all) {
    const auto take = [this, alive = std::weak_ptr<bool>(alive_), round,
                       id](env::Called<protocol::ListAnswer> called) {
      if (!alive.expired()) answered(round, id, std::move(called));
    };
    if (id == environment_.cluster.self) {
      keeper_.take(id, request,
                   [take](protocol::ListAnswer answer) { take({{}, std::move(answer)}); });
    } else {
      environment_.peers.change_list(id, request, take);
    }
  }
}

void ListDriver::answered(std::uint64_t round, ReplicaId from,
                          env::Called<protocol::ListAnswer> called) {
  if (round != round_) return;
  const std::string& reason = called.status.ok() ? called.answer.reason : called.status.reason();
  if (!reason.empty() && failure_.ok()) failure_ = Status::unavailable(reason);
  if (called.status.ok()) answers_[from] = std::move(called.answer);
  if (--missing_ == 0) end_round();
}

void ListDriver::end_round() {
  if (stage_ == Stage::kNone) return;  // that round was kAbort
  // end() gets a copy, because it begins a round, which resets failure_.
  if (!failure_.ok()) return end(std::exchange(failure_, Status()));
  if (stage_ == Stage::kPausing) return end_pausing_round();
  const bool all_have_it =
      std::ranges::all_of(answers_, [](const auto& each) { return each.second.is_done; });
  if (!all_have_it) return end(Status::unavailable("a member has not written the change down"));
  if (const std::string reason = why_undecidable(); !reason.empty()) {
    return end(Status::unavailable(reason));
  }
  decide();
}

// A pause ends by itself if a round takes too long, and when a member starts again. A new replica
// must not get its vote without what was written then. All others wait for the outcome now.
std::string ListDriver::why_undecidable() const {
  if (!pauses_) return {};
  if (newcomer_ != ReplicaId{} && environment_.store.applied() != state_at_) {
    return "there were writes after the new replica received the state";
  }
  return keeper_.why_not_quiet(change_, wanted_.lost);
}

void ListDriver::wait_and_pause(Duration pause) {
  timer_ = environment_.timers.after(pause, [this] {
    timer_ = 0;
    begin_round(protocol::ListStep::kPause);
  });
}

// If all were paused in the round before, this round has seen every write that ever began.
void ListDriver::end_pausing_round() {
  for (const auto& [from, answer] : answers_) {
    next_.slot = std::max(next_.slot, answer.position + 1);
  }
  const bool knows_all = learn_in_doubt();
  if (asked_.size() > protocol::kInDoubtMax) {
    return end(Status(StatusCode::kOverLimit, "too many transactions are in doubt"));
  }
  bool is_quiet = !pauses_ || (paused_rounds_++ > 0 && knows_all);
  for (const auto& [from, answer] : answers_) is_quiet &= answer.is_done;
  const TimePoint now = environment_.timers.now();
  if (newcomer_ != ReplicaId{} && now >= newcomer_heard_at_ + kNewcomerSilenceMax) {
    return end(Status::unavailable("the new replica is silent"));
  }
  if (now >= deadline_) {
    return end(Status::unavailable(is_final_ ? "the new replica has not received the state in time"
                                             : "the writes under way do not end"));
  }
  if (!is_quiet) return wait_and_pause(kRoundPause);
  if (newcomer_ != ReplicaId{} && !answers_.contains(newcomer_)) {
    environment_.manager.save_soon();
    if (!is_final_ && is_state_final()) {
      is_final_ = true;
      deadline_ = now + kNewcomerStateTime;
    }
    return wait_and_pause(kRoundPause);
  }
  decide_in_doubt();
  keeper_.hold(change_);
  stage_ = Stage::kPreparing;
  begin_round(protocol::ListStep::kPrepare);
}

// A new replica must not have writes that a crash would take from this one.
bool ListDriver::is_state_final() const {
  return environment_.store.durable() == environment_.store.applied();
}

// ---- the transactions of a lost member ----------------------------------------------------------

// Returns whether all were asked about each transaction that is in doubt at any of them.
bool ListDriver::learn_in_doubt() {
  std::set<protocol::TransactionNumber> all(asked_.begin(), asked_.end());
  for (const auto& [from, answer] : answers_) {
    for (const protocol::InDoubtAt& each : answer.in_doubt) all.insert(each.transaction);
  }
  if (all.size() == asked_.size()) return true;
  asked_.assign(all.begin(), all.end());
  return false;
}

// If all others have voted yes, the lost member may have committed the transaction, and confirmed
// it to a client. If one of them knows of the commit, it is committed too.
void ListDriver::decide_in_doubt() {
  if (!pauses_) return;
  committed_.clear();
  std::map<protocol::TransactionNumber, std::size_t> votes;
  std::map<protocol::TransactionNumber, std::string> keys;
  for (const auto& [from, answer] : answers_) {
    for (const protocol::InDoubtAt& each : answer.in_doubt) {
      ++votes[each.transaction];
      if (!each.key.empty()) keys[each.transaction] = each.key;
    }
    for (const protocol::TransactionNumber& each : answer.committed) {
      votes[each] += answers_.size();
    }
  }
  std::vector<ReplicaId> voters = keeper_.voters();
  std::erase(voters, wanted_.lost);
  ended_ = {asked_.size(), {}};
  for (const protocol::TransactionNumber& each : asked_) {
    const bool is_committed = votes[each] >= voters.size();
    if (is_committed) committed_.push_back(each);
    const bool is_listed = keys.contains(each) && ended_.first.size() < protocol::kKeysListedMax;
    if (is_listed) ended_.first.emplace_back(keys[each], is_committed);
  }
}

// ---- the end ------------------------------------------------------------------------------------

void ListDriver::decide() {
  stage_ = Stage::kDeciding;
  RKV_FAILPOINT(members_before_decision);
  keeper_.adopt(next_, committed_, [this, alive = std::weak_ptr<bool>(alive_)] {
    RKV_FAILPOINT(members_after_decision);
    if (!alive.expired()) end({});
  });
}

void ListDriver::end(const Status& status) {
  environment_.timers.cancel(timer_);
  timer_ = 0;
  stage_ = Stage::kNone;
  if (!status.ok()) begin_round(protocol::ListStep::kAbort);
  std::exchange(done_, Done())(status, ended_);
  newcomer_ = {};
}

}  // namespace rkv::members
