#include "sim/list_operator.h"

#include <algorithm>
#include <utility>

#include "sim/draw.h"

namespace rkv::sim {
namespace {

// As in members/list_driver.cc and list_keeper.cc.
constexpr Duration kRoundPause = milliseconds(10);
constexpr Duration kQuietTime = seconds(5);
constexpr Duration kPauseMax = seconds(3);
constexpr Duration kStateTime = seconds(20);
constexpr Duration kStatePause = milliseconds(200);

// A cluster of one replica has nobody to agree with.
constexpr std::size_t kMembersMin = 2;
constexpr Duration kOffAfterMax = seconds(10);  // a member that has left is switched off by then
// People take some time to find out that a member is lost. By then no message of it is under way.
constexpr Duration kLostAfter = seconds(5);
constexpr Duration kAgainAfter = seconds(1);

bool has(const std::vector<ReplicaId>& list, ReplicaId replica) {
  return std::find(list.begin(), list.end(), replica) != list.end();
}

}  // namespace

ListOperator::ListOperator(World world, ReplicaId newcomer, std::uint64_t seed)
    : world_(std::move(world)),
      newcomer_(newcomer),
      random_(seed),
      tasks_(world_.scheduler, nullptr),
      lists_(1) {
  for (const Replica* const replica : world_.replicas) {
    if (replica->id() != newcomer) lists_[0].replicas.push_back(replica->id());
  }
  if (newcomer == ReplicaId{}) return;
  for (Replica* const replica : world_.replicas) {
    const bool is_new = replica->id() == newcomer;
    replica->begin_with({0, lists_[0], 0, !is_new, is_new});
  }
  world_.invariants.members_changed(lists_[0], {});
}

bool ListOperator::is_member(ReplicaId replica) const { return has(members(), replica); }

// Mostly short, and sometimes long enough for other things to happen in between.
Duration ListOperator::draw_delay() {
  constexpr double kLong = 0.1;
  const Duration mean = draw_chance(random_, kLong) ? milliseconds(500) : milliseconds(5);
  return draw_exponential(random_, mean);
}

// The members that take the steps of the present change.
std::vector<ReplicaId> ListOperator::participants() const {
  std::vector<ReplicaId> all = members();
  std::erase(all, lost_);
  if (copying_ == Copying::kDone) all.push_back(joining_);
  return all;
}

// Sometimes a disk is slow.
Duration ListOperator::draw_write_time() {
  constexpr double kSlow = 0.05;
  return draw_chance(random_, kSlow) ? draw_between(random_, seconds(1), seconds(5)) : draw_delay();
}

bool ListOperator::can_answer(const Replica& replica) {
  return replica.running() && !replica.paused() && replica.problem().empty();
}

// Runs the step as soon as the replica can take it, but not before this delay is over.
void ListOperator::when_it_runs(ReplicaId id, Duration delay, std::function<void(Replica&)> step) {
  static constexpr Duration kLookAfter = milliseconds(100);
  tasks_.after(delay, [this, id, step = std::move(step)]() mutable {
    Replica& replica = at(id);
    if (replica.is_off()) return;
    if (!can_answer(replica)) return when_it_runs(id, kLookAfter, std::move(step));
    step(replica);
  });
}

// ---- A change begins ----------------------------------------------------------------------------

// Whether all members can answer, and have the outcome of the last change.
bool ListOperator::is_finished() const {
  const std::vector<ReplicaId> all = participants();
  return std::all_of(all.begin(), all.end(), [this](ReplicaId id) {
    const Replica::Membership& its = at(id).membership();
    return can_answer(at(id)) && its.list == lists_.size() - 1 && its.next == 0;
  });
}

void ListOperator::remove(ReplicaId leaving, bool is_lost) {
  const bool is_busy = is_closed_ || stage_ != Stage::kNone || lost_ != ReplicaId{};
  if (is_busy || !is_member(leaving) || members().size() <= kMembersMin || !is_finished()) return;
  leaving_ = leaving;
  joining_ = {};
  if (!is_lost) return begin_change();
  world_.scheduler.trace("replica {} is lost", leaving.value);
  lost_ = leaving;
  at(leaving).switch_off();
  tasks_.after(kLostAfter, [this] { begin_change(); });
}

void ListOperator::add_newcomer() {
  const bool is_busy = is_closed_ || stage_ != Stage::kNone || lost_ != ReplicaId{};
  if (is_busy || has_joined_ || !can_answer(at(newcomer_)) || !is_finished()) return;
  leaving_ = {};
  joining_ = newcomer_;
  begin_change();
}

void ListOperator::begin_change() {
  if (!is_finished()) return abort("a member does not answer");
  ++world_.counters.member_changes;
  std::vector<ReplicaId> others = members();
  std::erase(others, leaving_);
  driver_ = others[random_.below(others.size())];
  driver_start_ = at(driver_).incarnation();
  world_.scheduler.trace("replica {} begins a change: {} joins, {} leaves", driver_.value,
                         joining_.value, leaving_.value);
  ++change_;
  was_each_paused_ = false;
  copying_ = Copying::kNone;
  in_doubt_.clear();
  deadline_ = world_.scheduler.now() + kQuietTime;
  begin_round(Stage::kPausing);
}

void ListOperator::close() {
  is_closed_ = true;
  if (stage_ != Stage::kNone && lost_ == ReplicaId{}) abort("the operator gives up");
}

// ---- Rounds -------------------------------------------------------------------------------------

// Asks every member to take the same step.
void ListOperator::begin_round(Stage stage) {
  stage_ = stage;
  ++round_;
  const std::vector<ReplicaId> all = participants();
  missing_ = asked_ = all.size();
  are_all_done_ = true;
  if (stage == Stage::kPausing) votes_.clear();
  for (const ReplicaId id : all) {
    tasks_.after(draw_delay(), [this, round = round_, id] { ask(round, id); });
  }
}

void ListOperator::ask(std::uint64_t round, ReplicaId id) {
  if (round != round_) return;
  Replica& replica = at(id);
  if (!can_answer(replica)) return abort("a member does not answer");
  const bool is_pause = stage_ == Stage::kPausing;
  const bool is_done = is_pause ? pause(replica) : prepare(replica);
  tasks_.after(is_pause ? draw_delay() : draw_write_time(),
               [this, round, is_done] { answered(round, is_done); });
}

void ListOperator::answered(std::uint64_t round, bool is_done) {
  if (round != round_) return;
  are_all_done_ &= is_done;
  if (--missing_ == 0) end_round();
}

bool ListOperator::is_paused(const Replica& replica) const {
  const auto found = pauses_.find(replica.id());
  return found != pauses_.end() && found->second.incarnation == replica.incarnation() &&
         world_.scheduler.now() < found->second.until;
}

// Returns whether nothing is under way there.
bool ListOperator::pause(Replica& replica) {
  pauses_[replica.id()] = {change_, replica.incarnation(), world_.scheduler.now() + kPauseMax};
  settle(replica, replica.membership());
  when_it_runs(replica.id(), kPauseMax, [this](Replica& it) { settle(it, it.membership()); });
  const protocol::Protocol& protocol = replica.manager().protocol();
  if (lost_ != ReplicaId{}) learn_in_doubt(protocol);
  return protocol.is_quiet(lost_);
}

void ListOperator::learn_in_doubt(const protocol::Protocol& protocol) {
  for (const protocol::InDoubt& each : protocol.in_doubt_of(lost_)) ++votes_[each.transaction];
  for (const protocol::TransactionNumber& each : in_doubt_) {
    if (protocol.has_committed(lost_, each)) votes_[each] += participants().size();
  }
}

// Returns whether the next list is on its disk. The driver writes it down when it decides.
bool ListOperator::prepare(Replica& replica) {
  if (!is_paused(replica) || !replica.manager().protocol().is_quiet(lost_)) return false;
  if (replica.id() == driver_) return true;
  Replica::Membership membership = replica.membership();
  membership.next = change_;
  settle(replica, membership);
  return true;
}

// If all were paused in the round before, this round has seen every write that ever began. All must
// have been asked about each transaction that is in doubt anywhere.
void ListOperator::end_round() {
  if (!is_driver_there()) return abort("the driver has ended");
  if (stage_ == Stage::kPreparing) {
    const bool is_ready = are_all_done_ && is_paused(at(driver_)) && has_last_state();
    return is_ready ? decide() : abort("a member has not written the change down");
  }
  const std::size_t known = in_doubt_.size();
  for (const auto& [transaction, votes] : votes_) in_doubt_.insert(transaction);
  const bool knows_all = in_doubt_.size() == known;
  const bool is_quiet = are_all_done_ && was_each_paused_ && knows_all;
  const bool was_newcomer_asked = joining_ == ReplicaId{} || asked_ > members().size();
  if (is_quiet && was_newcomer_asked) return begin_round(Stage::kPreparing);
  if (is_quiet && copying_ == Copying::kNone) send_state();
  was_each_paused_ = true;
  if (world_.scheduler.now() >= deadline_) return abort("it takes too long");
  tasks_.after(copying_ == Copying::kUnderWay ? kStatePause : kRoundPause, [this, round = round_] {
    if (round == round_) begin_round(Stage::kPausing);
  });
}

// Another process of that replica does not know of the change.
bool ListOperator::is_driver_there() const {
  return can_answer(at(driver_)) && at(driver_).incarnation() == driver_start_;
}

// Whether the new replica, if there is one, has every write. A member that has started again was
// not paused for a moment.
bool ListOperator::has_last_state() const {
  return joining_ == ReplicaId{} || at(driver_).store().applied() == copied_;
}

// The new replica gets the state on disk, when that has all writes. It starts again with it.
void ListOperator::send_state() {
  constexpr Duration kTransferMax = seconds(2);
  Replica& driver = at(driver_);
  driver.manager().save_soon();
  if (driver.saved() != driver.store().applied()) return;
  copying_ = Copying::kUnderWay;
  copied_ = driver.saved();
  deadline_ = world_.scheduler.now() + kStateTime;
  const auto arrives = [this, change = change_, state = driver.send_state()] {
    if (change != change_ || stage_ != Stage::kPausing) return;
    world_.scheduler.trace("replica {} has the state at {}", joining_.value, state->applied());
    at(joining_).receive(state);
    world_.invariants.state_copied(joining_, driver_, state->applied());
    when_it_runs(joining_, Duration{0}, [this, change](Replica& /*newcomer*/) {
      if (change != change_ || stage_ != Stage::kPausing || !is_driver_there()) return;
      copying_ = has_last_state() ? Copying::kDone : Copying::kNone;
    });
  };
  tasks_.after(draw_between(random_, milliseconds(1), kTransferMax), arrives);
}

// ---- The outcome --------------------------------------------------------------------------------

void ListOperator::abort(const char* reason) {
  world_.scheduler.trace("the members stay: {}", reason);
  stage_ = Stage::kNone;
  ++round_;
  if (lost_ != ReplicaId{}) tasks_.after(kAgainAfter, [this] { begin_change(); });
  const std::vector<ReplicaId> all = participants();
  copying_ = Copying::kNone;
  for (const ReplicaId id : all) {
    when_it_runs(id, draw_delay(), [this, change = change_](Replica& replica) {
      const auto pause = pauses_.find(replica.id());
      if (pause != pauses_.end() && pause->second.change == change) pauses_.erase(pause);
      Replica::Membership membership = replica.membership();
      if (membership.next == change) membership.next = 0;
      settle(replica, membership);
    });
  }
}

void ListOperator::decide() {
  const std::vector<ReplicaId> before = participants();
  protocol::SetMembers next{members(), {}};
  std::erase(next.replicas, leaving_);
  if (joining_ != ReplicaId{}) next.replicas.push_back(joining_);
  std::sort(next.replicas.begin(), next.replicas.end());
  // If all have voted yes, the lost member may have committed it, and told a client.
  for (const auto& [transaction, votes] : votes_) {
    if (votes >= before.size()) next.committed.push_back(transaction);
  }
  world_.scheduler.trace("the members have changed");
  has_joined_ |= joining_ != ReplicaId{};
  ++(leaving_ == ReplicaId{} ? world_.counters.members_joined : world_.counters.members_left);
  world_.invariants.members_changed(next, leaving_);
  lists_.push_back(std::move(next));
  stage_ = Stage::kNone;
  ++round_;
  lost_ = {};
  copying_ = Copying::kNone;
  adopt(at(driver_), lists_.size() - 1);
  for (const ReplicaId id : before) {
    if (id == driver_) continue;
    when_it_runs(id, draw_delay(),
                 [this, list = lists_.size() - 1](Replica& replica) { adopt(replica, list); });
  }
  if (leaving_ == ReplicaId{}) return;
  tasks_.after(draw_between(random_, Duration{0}, kOffAfterMax),
               [this, left = leaving_] { at(left).switch_off(); });
}

// From now on the list is in force at this replica, and the other members may hear of that.
void ListOperator::adopt(Replica& replica, std::size_t list) {
  const std::vector<ReplicaId>& members = lists_[list].replicas;
  pauses_.erase(replica.id());
  settle(replica, {list, lists_[list], 0, true, false});
  for (const ReplicaId id : members) {
    if (id == replica.id()) continue;
    when_it_runs(id, draw_delay(), [this](Replica& it) { settle(it, it.membership()); });
  }
}

// Writes down what a replica knows now. It begins writes only while no change is open there, and if
// all members have the list that it has.
void ListOperator::settle(Replica& replica, Replica::Membership membership) {
  const std::vector<ReplicaId>& members = lists_[membership.list].replicas;
  const bool have_same = std::all_of(members.begin(), members.end(), [&](ReplicaId id) {
    return id == replica.id() || at(id).membership().list == membership.list;
  });
  const bool votes = has(members, replica.id());
  membership.holds_writes = membership.next != 0 || !have_same || !votes;
  membership.serves_clients = votes && (membership.next == 0 || replica.id() != leaving_);
  replica.manager().pause(membership.holds_writes || is_paused(replica));
  replica.set_membership(std::move(membership));
}

}  // namespace rkv::sim
