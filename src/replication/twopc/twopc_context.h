#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/ids.h"
#include "base/time.h"
#include "model/cluster/reasons.h"
#include "replication/protocol/effect.h"
#include "replication/twopc/ledger.h"
#include "replication/twopc/lock_table.h"
#include "replication/twopc/twopc_messages.h"
#include "replication/twopc/twopc_options.h"

namespace rkv::twopc {

// A message that was sent and not answered yet: the data that its sender needs for the answer.
struct Outgoing {
  int tag = 0;  // of the message
  ReplicaId to;
  std::vector<TxnId> ids;                         // of a TxnPrepare or TxnQuery
  std::vector<OutcomeOf> outcomes;                // of a TxnDecide
  std::vector<protocol::ProposalId> proposals{};  // of a TxnSubmit
  std::uint64_t number = 0;                       // of a TxnSubmit
  std::size_t bytes = 0;                          // of the commands of a TxnPrepare
};

// Another replica, as this one sees it.
struct Member {
  ReplicaId id;
  bool up = false;
  std::string reason;  // why it is down, with its name
};

// Shared by the parts of one replica's 2PC: the log, the locks, the time of the current event, and
// the way to emit effects.
class Context {
 public:
  explicit Context(const Options& options_given)
      : options(options_given), locks(options.hash_seed) {
    for (const ReplicaId replica : options.replicas) {
      if (replica == options.self) continue;
      members.push_back({replica, false, name(replica) + " has not been reached since the start"});
    }
  }

  const Options& options;
  TimePoint now;
  protocol::Effects* effects = nullptr;
  Incarnation incarnation = 0;
  std::vector<Member> members;  // the other replicas
  Ledger ledger;
  LockTable locks;
  bool log_has_room = true;
  bool log_has_room_to_free = true;
  bool has_backlog = false;  // see protocol::LogRoom
  bool lacks_memory = false;
  bool participant_is_running = true;
  bool is_paused = false;  // no write begins: protocol::Pause

  static std::string name(ReplicaId replica) { return "replica " + std::to_string(replica.value); }
  std::string own_name() const { return name(options.self); }

  bool is_member(ReplicaId id) const {
    return std::ranges::any_of(members, [id](const Member& each) { return each.id == id; });
  }
  Member& member(ReplicaId id) {
    const auto found =
        std::ranges::find_if(members, [id](const Member& each) { return each.id == id; });
    RKV_CHECK(found != members.end(), "the replica is another member of the cluster");
    return *found;
  }
  // The same for any replica: one that is no member may become one.
  Member& replica(ReplicaId id) {
    if (is_member(id)) return member(id);
    Member& other = others_[id];
    other.id = id;
    return other;
  }
  // Whether a replica is a member that can be reached.
  bool is_up(ReplicaId id) const {
    return std::ranges::any_of(members,
                               [id](const Member& each) { return each.id == id && each.up; });
  }
  // From now on these replicas take part, with this one.
  void set_members(const std::vector<ReplicaId>& replicas) {
    for (Member& each : std::exchange(members, {})) others_[each.id] = std::move(each);
    for (const ReplicaId id : replicas) {
      if (id == options.self) continue;
      Member& member = others_[id];
      if (member.id != id) member = {id, false, name(id) + " has not been reached yet"};
      members.push_back(std::move(member));
      others_.erase(id);
    }
  }
  // Why some other replica cannot vote; empty: all can.
  std::string who_is_down() const {
    for (const Member& each : members) {
      if (!each.up) return each.reason;
    }
    return {};
  }
  // Why a command cannot be logged; empty: it can.
  std::string overload_reason(std::string_view command) const {
    if (has_backlog) return own_name() + " has too many writes that are not applied yet";
    const bool has_room = log_has_room || (log_has_room_to_free && options.frees_space &&
                                           options.frees_space(command));
    if (has_room) return {};
    return lacks_memory ? full_memory_of(options.self) : full_disk_of(options.self);
  }

  // Lamport clock: not lower than any clock received.
  std::uint64_t clock() const { return clock_; }
  std::uint64_t tick_clock() { return ++clock_; }
  void saw_clock(std::uint64_t clock) { clock_ = std::max(clock_, clock); }

  void send(protocol::MessagePtr message, Outgoing outgoing, protocol::SyncPoint after = 0) {
    const protocol::CallId call = next_call_++;
    effects->emplace_back(protocol::Send{outgoing.to, call, std::move(message), after});
    outgoing_.emplace(call, std::move(outgoing));
  }
  void respond(protocol::CallId call, protocol::MessagePtr message, protocol::SyncPoint after = 0) {
    effects->emplace_back(protocol::Respond{call, std::move(message), after});
  }
  void finish(protocol::ProposalId proposal, Status status) {
    effects->emplace_back(protocol::Finish{proposal, std::move(status), {}, 0});
  }
  // Returns the data of a message that has ended, with an answer or without.
  Outgoing take_outgoing(protocol::CallId call) {
    const auto found = outgoing_.find(call);
    RKV_CHECK(found != outgoing_.end(), "a message ends once");
    Outgoing outgoing = std::move(found->second);
    outgoing_.erase(found);
    return outgoing;
  }
  protocol::CallId next_check() { return next_call_++; }

 private:
  std::map<ReplicaId, Member> others_;  // that are connected, or were, and are no members
  std::uint64_t clock_ = 0;
  protocol::CallId next_call_ = 1;
  std::map<protocol::CallId, Outgoing> outgoing_;
};

}  // namespace rkv::twopc
