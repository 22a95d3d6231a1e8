#include "server/members/list_keeper.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/failpoint.h"

namespace rkv::members {
namespace {

constexpr Duration kPauseMax = seconds(3);  // if the driver is silent
constexpr Duration kAskEvery = milliseconds(300);

protocol::ListAnswer refusal(std::string reason) {
  protocol::ListAnswer answer;
  answer.reason = std::move(reason);
  return answer;
}

// Whether another attempt of this write was committed. Then the lost member has aborted its own,
// and this replica's vote for that must not count.
bool is_applied(const OperationId& operation, const kv::SessionTable& sessions) {
  if (operation.client == 0) return false;
  const std::optional<kv::Applied> known = sessions.known(operation, 0);
  return known && known->outcome != kv::Applied::Outcome::kExpired &&
         known->outcome != kv::Applied::Outcome::kFull;
}

}  // namespace

ListKeeper::ListKeeper(const ListEnvironment& environment)
    : environment_(environment), record_(environment_.record), in_force_(record_.members) {
  if (in_force_.slot != 0) environment_.manager.set_members({voters(), record_.committed});
  settle();
}

std::vector<ReplicaId> ListKeeper::voters() const {
  if (in_force_.slot != 0) return in_force_.list.voters();
  std::vector<ReplicaId> all = ids_of(environment_.cluster.replicas);
  std::ranges::sort(all);
  return all;
}

std::vector<ReplicaId> ListKeeper::voters_prepared_for(ReplicaId driver) const {
  if (!is_prepared() || record_.driver != driver) return {};
  return record_.next.list.voters();
}

EndedTransactions ListKeeper::ended_of(ReplicaId lost) const {
  if (lost != lost_) return {};
  EndedTransactions ended{in_doubt_.size(), {}};
  const protocol::Transactions& committed = record_.committed;
  for (const protocol::InDoubtAt& each : in_doubt_) {
    if (each.key.empty()) continue;
    ended.first.emplace_back(each.key, std::ranges::binary_search(committed, each.transaction));
  }
  return ended;
}

bool ListKeeper::is_voter(const MembersAt& members) const {
  const Member* const self = members.list.find(environment_.cluster.self);
  return members.slot == 0 || (self != nullptr && self->votes);
}

// ---- steps of a change --------------------------------------------------------------------------

void ListKeeper::take(ReplicaId from, const protocol::ListRequest& request, Done done) {
  switch (static_cast<protocol::ListStep>(request.step)) {
    case protocol::ListStep::kPause:
      return done(pause(from, request));
    case protocol::ListStep::kPrepare:
      return prepare(from, request, std::move(done));
    case protocol::ListStep::kAbort:
      return abort(request.change, std::move(done));
    case protocol::ListStep::kAsk:
    case protocol::ListStep::kState:
      break;
  }
  done(refusal("this release does not know this step of a change"));
}

std::string ListKeeper::why_not_paused(ReplicaId from, const protocol::ListRequest& request) const {
  if (is_adopting_ || request.present != in_force_.slot) {
    return name_of(environment_.cluster.self) + " has another member list at the moment";
  }
  // A prepared replica must be able to ask the driver for the outcome.
  if (from != environment_.cluster.self && !environment_.peers.is_up(from)) {
    return name_of(environment_.cluster.self) + " cannot reach " + name_of(from) +
           ": ask another member";
  }
  const bool is_other = pause_.change != 0 && pause_.change != request.change;
  if (is_other && pause_.driver != from && pause_.driver != request.lost) {
    return "another change is under way, which " + name_of(pause_.driver) + " has begun";
  }
  if (is_prepared() && record_.driver != request.lost && record_.driver != from) {
    return "a change that " + name_of(record_.driver) +
           " has begun has no outcome yet: that replica must come back. If it is off and never "
           "comes back: rkv member remove " +
           std::to_string(record_.driver.value) + " --lost";
  }
  for (const env::PeerState& peer : environment_.peers.states()) {
    if (peer.id != request.lost || !peer.up) continue;
    return name_of(peer.id) + " is not lost: it is connected with " +
           name_of(environment_.cluster.self);
  }
  return {};
}

protocol::ListAnswer ListKeeper::pause(ReplicaId from, const protocol::ListRequest& request) {
  if (std::string reason = why_not_paused(from, request); !reason.empty()) {
    return refusal(std::move(reason));
  }
  pause_ = {request.change, from, request.pauses, environment_.timers.now() + kPauseMax};
  settle();
  const protocol::Protocol& protocol = environment_.manager.protocol();
  protocol::ListAnswer answer;
  answer.is_done = !request.pauses || environment_.manager.is_quiet(request.lost);
  answer.position = record_.change == 0 ? 0 : record_.next.slot;
  if (request.lost == ReplicaId{}) return answer;
  for (protocol::InDoubt& each : protocol.in_doubt_of(request.lost)) {
    if (is_applied(each.operation, environment_.manager.sessions())) continue;
    if (answer.in_doubt.size() >= protocol::kKeysListedMax) each.key.clear();
    answer.in_doubt.push_back({each.transaction, std::move(each.key)});
  }
  lost_ = request.lost;
  in_doubt_ = answer.in_doubt;
  for (const protocol::TransactionNumber& each : request.transactions) {
    if (protocol.has_committed(request.lost, each)) answer.committed.push_back(each);
  }
  return answer;
}

void ListKeeper::hold(std::uint64_t change) {
  const bool is_paused = pause_.change == change && environment_.timers.now() < pause_.until;
  if (is_paused) pause_.until = kNever;
}

std::string ListKeeper::why_not_quiet(std::uint64_t change, ReplicaId lost) const {
  if (pause_.change != change || environment_.timers.now() >= pause_.until) {
    return "the change has taken too long";
  }
  if (pause_.pauses && !environment_.manager.is_quiet(lost)) {
    return "a write is under way again at " + name_of(environment_.cluster.self);
  }
  return {};
}

std::string ListKeeper::why_not_prepared(const protocol::ListRequest& request) const {
  if (std::string reason = why_not_quiet(request.change, request.lost); !reason.empty()) {
    return reason;
  }
  if (!is_voter(in_force_) && is_voter(request.next) && !has_state_) {
    return name_of(environment_.cluster.self) + " does not have the whole state yet";
  }
  // A write needs every voter, so each must reach a new one.
  const std::vector<ReplicaId> before = voters();
  for (const ReplicaId id : request.next.list.voters()) {
    const bool is_new = !std::ranges::contains(before, id);
    if (!is_new || id == environment_.cluster.self || environment_.peers.is_up(id)) continue;
    return name_of(environment_.cluster.self) + " cannot reach " + name_of(id);
  }
  const bool is_next = request.next.slot > in_force_.slot;
  return is_next ? request.next.list.validate().reason() : "the new member list is an old one";
}

// A replica that is to leave refuses clients from now on, even if its answer gets lost: the others
// may begin to write without it.
void ListKeeper::prepare(ReplicaId from, const protocol::ListRequest& request, Done done) {
  if (std::string reason = why_not_prepared(request); !reason.empty()) {
    return done(refusal(std::move(reason)));
  }
  record_.change = request.change;
  record_.driver = from;
  record_.next = request.next;
  record_.next_committed = pause_.pauses ? request.transactions : record_.committed;
  ask_at_ = environment_.timers.now() + kAskEvery;
  settle();
  RKV_FAILPOINT(members_before_prepare);
  auto waiting = std::make_shared<Done>(std::move(done));
  environment_.save_list(record_, [waiting] {
    RKV_FAILPOINT(members_after_prepare);
    protocol::ListAnswer answer;
    answer.is_done = true;
    (*waiting)(std::move(answer));
  });
}

void ListKeeper::abort(std::uint64_t change, Done done) {
  if (pause_.change == change) pause_ = {};
  protocol::ListAnswer answer;
  answer.is_done = true;
  if (record_.change == change && change != 0) {
    record_.change = 0;
    record_.next = {};
    record_.next_committed.clear();
    environment_.save_list(record_, [] {});
  }
  settle();
  done(std::move(answer));
}

void ListKeeper::adopt(const MembersAt& next, const protocol::Transactions& committed,
                       std::function<void()> done) {
  is_adopting_ = true;
  record_ = {next, committed, 0, {}, {}, {}};
  settle();
  RKV_FAILPOINT(members_before_adoption);
  environment_.save_list(record_,
                         [this, alive = std::weak_ptr<bool>(alive_), done = std::move(done)] {
                           RKV_FAILPOINT(members_after_adoption);
                           if (alive.expired()) return;
                           is_adopting_ = false;
                           in_force_ = record_.members;
                           voters_agree_ = have_same_voters();
                           pause_ = {};
                           settle();
                           environment_.manager.set_members({voters(), record_.committed});
                           done();
                         });
}

// ---- lists of other replicas --------------------------------------------------------------------

// A list that another replica has in force is decided. So it is the outcome that this replica may
// still wait for. A list below the prepared one is of a lost driver, and the prepared one
// supersedes it.
void ListKeeper::follow() {
  if (is_adopting_) return;
  const TimePoint now = environment_.timers.now();
  const MembersAt& newest = environment_.admission.newest_members();
  const bool is_superseded = is_prepared() && newest.slot < record_.next.slot;
  if (newest.slot > in_force_.slot && !is_superseded && newest.list.validate().ok()) {
    return adopt(newest, protocol::with_decided(record_, newest).committed, [] {});
  }
  if (pause_.change != 0 && now >= pause_.until) {
    environment_.logger.warning(
        "{} has begun a change of members, and is silent: writes go on without the change",
        name_of(pause_.driver));
    pause_ = {};
  }
  if (is_prepared() && now >= ask_at_) ask_driver();
  if (!voters_agree_) voters_agree_ = have_same_voters();
  settle();
}

// Only the driver may have decided. If it has not, and does not remember the change, it never will.
void ListKeeper::ask_driver() {
  ask_at_ = environment_.timers.now() + kAskEvery;
  protocol::ListRequest request;
  request.step = static_cast<std::uint32_t>(protocol::ListStep::kAsk);
  request.change = record_.change;
  request.next.slot = record_.next.slot;
  const auto answered = [this, alive = std::weak_ptr<bool>(alive_),
                         change = record_.change](const env::Called<protocol::ListAnswer>& asked) {
    if (alive.expired() || !asked.status.ok() || !asked.answer.is_done || is_adopting_) return;
    abort(change, [](const protocol::ListAnswer&) {});
  };
  environment_.peers.change_list(record_.driver, request, answered);
}

// If a voter has other voters in force, a write of this replica might miss a new one, or wait for
// one that has left.
bool ListKeeper::have_same_voters() const {
  const std::vector<ReplicaId> own = voters();
  return std::ranges::all_of(own, [&](ReplicaId id) {
    if (id == environment_.cluster.self) return true;
    const admission::Meeting* const last = environment_.admission.meeting_of(id);
    if (last == nullptr) return false;
    return (last->members.slot == 0 ? last->replicas : last->members.list.voters()) == own;
  });
}

bool ListKeeper::is_finished() const {
  const std::vector<ReplicaId> own = voters();
  const std::vector<env::PeerState> peers = environment_.peers.states();
  return !is_adopting_ && std::ranges::all_of(peers, [&](const env::PeerState& peer) {
    if (!peer.up || !std::ranges::contains(own, peer.id)) return true;
    const admission::Meeting* const last = environment_.admission.meeting_of(peer.id);
    return last != nullptr && last->members.slot >= in_force_.slot;
  });
}

// ---- writes and clients during a change ---------------------------------------------------------

// After each turn. Nearly always the replica votes, and no change is open.
std::string ListKeeper::why_not_serving() const {
  if (is_voter(in_force_) && !is_prepared() && !is_adopting_) return {};
  const std::string self = name_of(environment_.cluster.self);
  const MembersAt& decided = record_.members;
  if (decided.slot != 0 && decided.list.find(environment_.cluster.self) == nullptr) {
    return self + " was removed from this cluster, and serves no clients any more";
  }
  if (!is_voter(in_force_)) return self + " is new, and does not have the whole state yet";
  if (!is_prepared() || is_voter(record_.next)) return {};
  return self + " leaves this cluster, and waits until " + name_of(record_.driver) + " confirms it";
}

void ListKeeper::settle() {
  const bool adopts_voters = is_adopting_ && record_.members.list.voters() != voters();
  const bool may_write =
      is_voter(in_force_) && (in_force_.slot == 0 || voters_agree_) && !adopts_voters;
  const bool is_paused = !may_write || is_prepared() || (pause_.change != 0 && pause_.pauses);
  if (std::exchange(is_paused_, is_paused) != is_paused) environment_.manager.pause(is_paused);
  std::string reason = why_not_serving();
  if (reason == why_not_serving_) return;
  why_not_serving_ = std::move(reason);
  environment_.refuse_clients(why_not_serving_);
}

}  // namespace rkv::members
