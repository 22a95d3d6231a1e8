#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "model/cluster/reasons.h"
#include "replication/paxos/acceptor.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/learner.h"
#include "replication/paxos/paxos_messages.h"
#include "replication/paxos/paxos_options.h"
#include "replication/protocol/effect.h"
#include "replication/protocol/quorum.h"

namespace rkv::paxos {

// A message that was sent and not answered yet: the data that its sender needs for the answer.
struct Outgoing {
  int tag = 0;  // of the message
  ReplicaId to;
  Ballot ballot;
  TimePoint sent_at;
  Slot first = 0;  // of an Accept: the slots of its values
  std::size_t count = 0;
  std::vector<protocol::ProposalId> proposals = {};  // of a Submit: the writes that it carries
  bool is_heartbeat = false;                         // of an Accept
  protocol::CallId call = 0;                         // Context::send() sets it
};

// Another replica, as the failure detector has reported it.
enum class Health { kDown, kSuspected, kUp };

// Shared by the parts of one replica's Paxos: the acceptor and the learner, the time of the current
// event, and the way to emit effects.
class Context {
 public:
  Context(const Options& options_given, Acceptor& acceptor_given, Learner& learner_given)
      : options(options_given),
        members(options_given.members),
        quorum(members.slot == 0 ? options_given.replicas : members.list.voters()),
        acceptor(acceptor_given),
        learner(learner_given) {}

  const Options& options;
  // The member list in force for the slots above the last one that was applied, and those of its
  // members that vote. Nothing else counts votes, promises or leases.
  MembersAt members;
  protocol::Quorum quorum;
  // The value that brought that list; none after a restart. The replica that proposed it may submit
  // it to the new leader again, before it has heard that it is chosen.
  Value members_value;
  Acceptor& acceptor;
  Learner& learner;
  TimePoint now;
  protocol::Effects* effects = nullptr;
  std::map<ReplicaId, Health> peer_health;  // a peer that is missing is down
  bool log_has_room = true;
  bool log_has_room_to_free = true;
  bool log_has_room_to_catch_up = true;
  TimePoint backlog_since = kNever;         // see protocol::LogRoom::has_backlog
  std::map<ReplicaId, bool> peer_has_room;  // for writes, as those that are in it have reported
  // A leader that has no room for writes does not step down before this time, because all the
  // others may have none either.
  TimePoint may_make_way_at = kLongAgo;
  // Chosen values that this replica did not vote for, to be logged in this turn. While the acceptor
  // or the learner is stopped they wait: the log stays as the acceptor left it, and the learner,
  // which may have read the log already, finds here the values that it has learned since.
  std::vector<LogRecord> chosen_records;

  Health health_of(ReplicaId peer) const {
    const auto found = peer_health.find(peer);
    return found == peer_health.end() ? Health::kDown : found->second;
  }
  // A suspected peer is up.
  bool is_up(ReplicaId peer) const { return health_of(peer) != Health::kDown; }

  // The number of the Persist that ends this turn, if anything must be made durable.
  protocol::SyncPoint this_sync() const { return syncs_ + 1; }
  // The number of the last Persist; 0: none.
  protocol::SyncPoint last_sync() const { return syncs_; }
  // The sync point before which no message may depend on the acceptor's present promises and votes.
  protocol::SyncPoint acceptor_sync() const {
    return acceptor.has_changed() ? this_sync() : acceptor_synced_by_;
  }
  // The same for its promises alone.
  protocol::SyncPoint promise_sync() const {
    return acceptor.promise_has_changed() ? this_sync() : promise_synced_by_;
  }
  // Why this replica, as a leader, should take no more writes; empty: it may take them.
  std::string overload_reason() const {
    const auto self = [this] { return "replica " + std::to_string(options.self.value); };
    if (!log_has_room) return full_disk_of(options.self);
    if (is_unsaved_full()) {
      return self() + " has too many writes that are not saved in its state yet";
    }
    if (is_unwritten_full()) return self() + " cannot log chosen values";
    if (!majority_has_room()) return kNoMajorityHasRoom;
    return {};
  }
  // Whether a leader may propose a client's value, even if overload_reason() is not empty.
  bool may_propose(const Value& value) const {
    return !is_unsaved_full() && !is_unwritten_full() && has_room_for(value);
  }
  // Whether the disks have room for a new value. They must keep some for values that free space.
  bool has_room_for(const Value& value) const {
    if (value.command == nullptr || (log_has_room && majority_has_room())) return true;
    return log_has_room_to_free && options.frees_space && options.frees_space(*value.command);
  }
  // Whether an acceptor has room for a vote. It votes for every kind of value until its disk has
  // room for none: a new leader must propose again what earlier ones have proposed, and cannot
  // serve before a majority has voted for it.
  bool may_vote_for(const Value& value) const {
    return log_has_room || log_has_room_to_free || value.command == nullptr;
  }
  // Whether this replica has no room for writes.
  bool is_full() const { return !log_has_room || is_unsaved_full() || is_unwritten_full(); }
  // False if so many peers have reported to be full that the others are no majority.
  bool majority_has_room() const {
    const auto full = std::ranges::count_if(peer_has_room, [this](const auto& peer) {
      return !peer.second && quorum.contains(peer.first);
    });
    return quorum.size() - static_cast<std::size_t>(full) >= quorum.majority();
  }
  // A leader lets writes wait during a backlog, and a follower learns and fetches nothing.
  bool has_backlog() const { return backlog_since != kNever; }
  // Whether the replica keeps too many values that the saved state does not have yet. A backlog
  // that lasts means that the state is not being saved.
  bool is_unsaved_full() const {
    if (has_backlog() && now - backlog_since >= options.backlog_patience) return true;
    return learner.kept_bytes() > options.kept_bytes + options.unsaved_bytes_max;
  }
  // Whether chosen values are missing here, and a full disk keeps the replica from fetching them.
  bool is_too_full_to_catch_up() const {
    const bool cannot_save = !log_has_room_to_free && is_unsaved_full();
    return learner.learned() < learner.known_chosen() && (!log_has_room_to_catch_up || cannot_save);
  }
  // Whether too many values wait in chosen_records.
  bool is_unwritten_full() const {
    return chosen_records.size() >= options.unwritten_slots_max ||
           unwritten_bytes_ >= options.unwritten_bytes_max;
  }

  // Learns the chosen value of the next slot. The value did not come from this acceptor's own vote,
  // so it must be written to the log.
  void learn_and_record(Value value) {
    unwritten_bytes_ += value.size();
    chosen_records.push_back(
        encode_record({SlotRecord::Type::kChosen, learner.learned() + 1, Ballot{}, value}));
    learner.learn(std::move(value));
  }

  std::vector<LogRecord> take_chosen_records() {
    unwritten_bytes_ = 0;
    return std::exchange(chosen_records, {});
  }

  // The turn's Persist has been emitted.
  void persisted(bool acceptor_changed, bool promise_changed) {
    ++syncs_;
    if (acceptor_changed) acceptor_synced_by_ = syncs_;
    if (promise_changed) promise_synced_by_ = syncs_;
  }

  protocol::CallId send(protocol::MessagePtr message, Outgoing outgoing,
                        protocol::SyncPoint after = 0) {
    const protocol::CallId call = outgoing.call = next_call_++;
    effects->emplace_back(protocol::Send{outgoing.to, call, std::move(message), after});
    outgoing_.emplace(call, std::move(outgoing));
    return call;
  }
  void respond(protocol::CallId call, protocol::MessagePtr message, protocol::SyncPoint after = 0) {
    effects->emplace_back(protocol::Respond{call, std::move(message), after});
  }
  // Returns the data of a message that has ended, with an answer or without.
  Outgoing take_outgoing(protocol::CallId call) {
    const auto found = outgoing_.find(call);
    RKV_CHECK(found != outgoing_.end(), "a message ends once");
    Outgoing outgoing = std::move(found->second);
    outgoing_.erase(found);
    return outgoing;
  }

  // Calls `each` for every member with a vote, except this replica.
  template <typename Each>
  void for_each_peer(Each each) const {
    for (const ReplicaId member : quorum.members()) {
      if (member != options.self) each(member);
    }
  }
  // The same, and for every new member that has no vote yet.
  template <typename Each>
  void for_each_follower(Each each) const {
    for_each_peer(each);
    for (const ReplicaId member : members.list.learners()) {
      if (member != options.self) each(member);
    }
  }
  // Whether this replica has a vote.
  bool is_voter() const { return quorum.contains(options.self); }

 private:
  protocol::SyncPoint syncs_ = 0;
  std::size_t unwritten_bytes_ = 0;  // of chosen_records
  protocol::SyncPoint acceptor_synced_by_ = 0;
  protocol::SyncPoint promise_synced_by_ = 0;
  protocol::CallId next_call_ = 1;
  std::map<protocol::CallId, Outgoing> outgoing_;
};

}  // namespace rkv::paxos
