#include "sim/member_operator.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "sim/draw.h"

namespace rkv::sim {
namespace {

using EditKind = members::Edit::Kind;

// A cluster of one replica has nobody to agree with.
constexpr std::size_t kMembersMin = 2;
// People take some time to find out that a member is lost. By then no message of it is under way.
constexpr Duration kLostAfter = seconds(5);
constexpr Duration kWorkEvery = milliseconds(300);  // on average
constexpr Duration kMoveTime = seconds(8);          // then the replica is started at its old host

bool has(const std::vector<ReplicaId>& list, ReplicaId replica) {
  return std::find(list.begin(), list.end(), replica) != list.end();
}

}  // namespace

MemberOperator::MemberOperator(World world, bool has_newcomer, std::uint64_t seed)
    : world_(std::move(world)),
      newcomer_(has_newcomer ? world_.replicas.back()->id() : ReplicaId{}),
      random_(seed),
      tasks_(world_.scheduler, nullptr) {
  lists_.is_at = [this](const ReplicaAddress& address) { return hosts_.at(address.id) == address; };
  lists_.answers_at = [this](const ReplicaAddress& address) {
    return lists_.is_at(address) && at(address.id).running();
  };
  lists_.written = [this](ReplicaId replica, const protocol::ListRecord& record) {
    if (record.members.slot > latest_.slot) decided(replica, record);
  };
  for (Replica* const replica : world_.replicas) {
    hosts_[replica->id()] = first_address_of(replica->id());
    replica->keep_lists(lists_, replica->id() == newcomer_);
    if (replica->id() != newcomer_) voters_.push_back(replica->id());
  }
  // The new replica asks the first member first.
  world_.replicas.front()->list_disk().is_damaged = draw_chance(random_, 0.2);
  world_.invariants.members_changed({voters_, {}}, {});
  work();
}

bool MemberOperator::is_member(ReplicaId replica) const { return has(voters_, replica); }

bool MemberOperator::is_listed(ReplicaId replica) const {
  return is_member(replica) || latest_.list.find(replica) != nullptr;
}

bool MemberOperator::do_all_know() const {
  return std::all_of(voters_.begin(), voters_.end(), [this](ReplicaId id) {
    return at(id).list_disk().record.members.slot == latest_.slot;
  });
}

// Enough others must stay, whichever of the open changes is decided.
bool MemberOperator::may_leave(ReplicaId replica) const {
  const auto stay = std::count_if(voters_.begin(), voters_.end(), [&](ReplicaId id) {
    return id != replica && !leaving_.contains(id) && (id != newcomer_ || do_all_know());
  });
  return is_listed(replica) && static_cast<std::size_t>(stay) >= kMembersMin;
}

std::string MemberOperator::open_goals() const {
  std::string open = do_all_know() ? "" : " not all members know the last list;";
  if (move_) open += " " + name_of(move_->replica) + " moves;";
  if (wants_newcomer_ && !leaving_.contains(newcomer_) && !is_member(newcomer_))
    open += " the new replica has no vote;";
  for (const ReplicaId id : leaving_) {
    if (is_listed(id)) open += " " + name_of(id) + " has not left;";
  }
  return open;
}

// ---- Goals --------------------------------------------------------------------------------------

void MemberOperator::begin(MemberChange change, ReplicaId replica) {
  if (is_closed_) return;
  const bool is_calm = lost_ == ReplicaId{} && !move_;
  switch (change) {
    case MemberChange::kJoinsAndDriverIsLost:
      trap_ = change;
      [[fallthrough]];
    case MemberChange::kJoins:
      wants_newcomer_ = newcomer_ != ReplicaId{};
      return;
    case MemberChange::kLeaves:
      if (may_leave(replica)) leaving_.insert(replica);
      return;
    case MemberChange::kIsLostAndOtherMoves:
    case MemberChange::kIsLost:
      if (!is_calm || !may_leave(replica)) return;
      if (change != MemberChange::kIsLost) trap_ = change;
      leaving_.insert(lost_ = replica);
      return lose(replica, world_.scheduler.now() + seconds(1));
    case MemberChange::kMoves:
      if (is_calm && is_member(replica) && !leaving_.contains(replica)) begin_move(replica);
      return;
    case MemberChange::kMistake:
      if (is_calm && is_member(replica)) make_mistake(replica);
      return;
  }
}

// If it can, at the worst moment: the others are in doubt about one of its transactions.
// The loss waits until another member knows that the cluster is founded. An earlier loss leaves a
// cluster that never serves, and so takes no command (replication/admission/admission.h).
void MemberOperator::lose(ReplicaId replica, TimePoint latest) {
  const bool is_in_doubt = std::all_of(voters_.begin(), voters_.end(), [&](ReplicaId id) {
    return id == replica ||
           (at(id).running() && !at(id).manager().protocol().in_doubt_of(replica).empty());
  });
  const bool is_founded = std::ranges::any_of(
      voters_, [&](ReplicaId id) { return id != replica && at(id).record().is_founded; });
  if (!is_founded || (!is_in_doubt && world_.scheduler.now() < latest)) {
    return tasks_.after(microseconds(300), [this, replica, latest] { lose(replica, latest); });
  }
  if (is_in_doubt) ++world_.counters.coordinators_lost;
  if (!is_in_doubt || draw_chance(random_, 0.5)) return switch_off(replica);
  // It loses its network first, and so has the time to give its writes up and tell their clients.
  world_.scheduler.trace("replica {} is cut off", replica.value);
  world_.network.cut_off(replica);
  tasks_.after(draw_between(random_, seconds(1), seconds(5)),
               [this, replica] { switch_off(replica); });
}

void MemberOperator::switch_off(ReplicaId replica) {
  world_.scheduler.trace("replica {} is lost", replica.value);
  lost_since_ = world_.scheduler.now();
  at(replica).switch_off();
}

void MemberOperator::begin_move(ReplicaId replica) {
  world_.scheduler.trace("replica {} is stopped for a move", replica.value);
  const ReplicaAddress target{replica, "new" + std::to_string(++hosts_made_)};
  move_ = Move{replica, target, world_.scheduler.now() + kMoveTime};
  at(replica).keep_down(true);
  at(replica).crash();
}

void MemberOperator::make_mistake(ReplicaId replica) {
  const ReplicaId nobody{99};
  const ReplicaAddress nowhere{replica, "nowhere"};
  switch (random_.below(4)) {
    case 0:
      return command(EditKind::kRemoveLost, nobody);
    case 1:
      return command(EditKind::kAdd, nobody, nowhere);
    default:
      // The replica runs, or is down for a moment: then the move must be taken back.
      move_ = Move{replica, std::nullopt, kNever};
      return command(EditKind::kMove, replica,
                     random_.below(2) == 0 ? nowhere : hosts_.at(voters_.front()));
  }
}

// ---- Commands -----------------------------------------------------------------------------------

// Null if the one that is drawn takes no calls.
Replica* MemberOperator::choose_server() {
  Replica* const server = world_.replicas[random_.below(world_.replicas.size())];
  return server->running() && !server->paused() && server->serves_clients() ? server : nullptr;
}

void MemberOperator::command(EditKind kind, ReplicaId id, const ReplicaAddress& address) {
  Replica* const server = choose_server();
  if (server == nullptr) return;
  ++world_.counters.member_changes;
  const bool is_move = kind == EditKind::kMove;
  auto& [start, open] = open_moves_[server->id()];
  if (std::exchange(start, server->incarnation()) != server->incarnation()) open = 0;
  open += is_move ? 1 : 0;
  server->editor().change({kind, id, address}, [this, kind, id, is_move, by = server->id()](
                                                   const Status& status, ReplicaId, const auto&) {
    open_moves_[by].second -= is_move ? 1 : 0;
    world_.scheduler.trace("member command {} about {} at {}: {}", static_cast<int>(kind), id.value,
                           by.value, status.to_string());
  });
}

void MemberOperator::work() {
  work_on_newcomer();
  work_on_move();
  work_on_leavers();
  tasks_.after(draw_exponential(random_, kWorkEvery), [this] { work(); });
}

void MemberOperator::work_on_newcomer() {
  if (!wants_newcomer_ || leaving_.contains(newcomer_)) return;
  const Member* const member = latest_.list.find(newcomer_);
  if (member == nullptr) return command(EditKind::kAdd, {}, hosts_.at(newcomer_));
  Replica* const server = member->has_joined() && has_newcomer_started_ ? nullptr : choose_server();
  if (server == nullptr) return;
  server->editor().join(
      newcomer_, at(newcomer_).record().disk,
      [this, server](const Status& status, ReplicaId, const auto&) {
        if (!status.ok() || std::exchange(has_newcomer_started_, true)) return;
        at(newcomer_).start_with({server->editor().slot(), server->editor().present().value()});
      });
}

void MemberOperator::work_on_move() {
  if (!move_) return;
  const ReplicaId id = move_->replica;
  const Member* const member = latest_.list.find(id);
  const ReplicaAddress listed = member == nullptr ? hosts_.at(id) : member->address;
  if (move_->target) {
    const bool has_moved = listed == *move_->target;
    if (!has_moved && world_.scheduler.now() < move_->give_up_at)
      return command(EditKind::kMove, id, *move_->target);
    move_->target.reset();
    if (has_moved) hosts_[id] = listed;
    for (Replica* const replica : world_.replicas) replica->check_addresses();
    return at(id).start_with(has_moved ? latest_ : MembersAt());
  }
  if (listed != hosts_.at(id)) return command(EditKind::kMove, id, hosts_.at(id));
  const bool is_open =
      std::any_of(open_moves_.begin(), open_moves_.end(), [this](const auto& each) {
        const Replica& server = at(each.first);
        return each.second.second > 0 && server.running() &&
               server.incarnation() == each.second.first;
      });
  if (!is_open && do_all_know()) move_.reset();
}

void MemberOperator::work_on_leavers() {
  for (const ReplicaId id : leaving_) {
    if (is_listed(id)) {
      if (id != lost_) command(EditKind::kRemove, id);
      const bool is_noticed =
          lost_since_ != kNever && world_.scheduler.now() >= lost_since_ + kLostAfter;
      if (id == lost_ && is_noticed) command(EditKind::kRemoveLost, id);
    } else if (do_all_know() && (id != lost_ || lost_since_ != kNever)) {
      if (id == lost_) std::tie(lost_, lost_since_) = std::pair(ReplicaId{}, kNever);
      // Some run on for a while.
      if (draw_chance(random_, 0.1)) at(id).switch_off();
    }
  }
}

// ---- Decisions ----------------------------------------------------------------------------------

void MemberOperator::decided(ReplicaId driver, const protocol::ListRecord& record) {
  latest_ = record.members;
  const std::vector<ReplicaId> before = std::exchange(voters_, latest_.list.voters());
  world_.scheduler.trace("replica {} decides list {}, with {} voters", driver.value, latest_.slot,
                         voters_.size());
  if (voters_ == before) return;
  for (const ReplicaId id : before) {
    if (!is_member(id)) check_left(id);
  }
  const bool has_joined = is_member(newcomer_) && !has(before, newcomer_);
  const bool is_lost_removed = has(before, lost_) && !is_member(lost_);
  ++(has_joined ? world_.counters.members_joined : world_.counters.members_left);
  if (has_joined) world_.invariants.state_copied(newcomer_, driver, at(driver).store().applied());
  if (newcomer_ != ReplicaId{} && is_member(newcomer_) != has(before, newcomer_) &&
      is_listed(newcomer_)) {
    at(newcomer_).set_state_known(has_joined);
  }
  world_.invariants.members_changed(
      {voters_, is_lost_removed ? record.committed : protocol::Transactions()}, lost_);
  // Not at once: the caller is a part of the driver's process.
  tasks_.after({}, [=, this] { spring_trap(driver, has_joined, is_lost_removed); });
}

// From the decision on, the others may write without this replica. It may not hear of that for
// long.
void MemberOperator::check_left(ReplicaId replica) {
  if (!at(replica).running() || !at(replica).serves_clients()) return;
  world_.violation.report("a member that has left serves no reads",
                          name_of(replica) + " serves clients when its removal is decided");
}

// A decision is made, and some members crash before they hear of it.
void MemberOperator::spring_trap(ReplicaId driver, bool has_joined, bool is_lost_removed) {
  std::vector<ReplicaId> others = voters_;
  std::erase_if(others, [&](ReplicaId id) {
    return id == driver || id == newcomer_ || leaving_.contains(id);
  });
  if (others.empty() || move_) return;
  if (trap_ == MemberChange::kIsLostAndOtherMoves && is_lost_removed) {
    trap_.reset();
    begin_move(others.front());
  }
  if (trap_ == MemberChange::kJoinsAndDriverIsLost && has_joined && lost_ == ReplicaId{} &&
      may_leave(driver)) {
    trap_.reset();
    for (const ReplicaId id : others) at(id).crash(seconds(2));
    leaving_.insert(lost_ = driver);
    // Only the new replica hears of its vote, and then it hangs.
    tasks_.after(seconds(1), [this, driver] {
      lose(driver, kLongAgo);
      at(newcomer_).pause(seconds(12));
    });
  }
}

}  // namespace rkv::sim
