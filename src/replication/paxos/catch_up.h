#pragma once

#include <algorithm>
#include <set>
#include <vector>

#include "base/time.h"
#include "replication/paxos/paxos_context.h"

namespace rkv::paxos {

// Fetches chosen values that this replica has missed: it knows that the slots are chosen, but its
// own votes do not show the values. It asks one replica at a time, first the one that last seemed
// to have them. If that one is down, or has truncated the values, it asks the next.
class CatchUp {
 public:
  explicit CatchUp(Context& context) : context_(context) {}

  // This replica seems to have chosen values, so it is asked next. But if it was asked in vain
  // since the last value was learned, the others are asked first.
  void ask_from_now_on(ReplicaId replica) {
    if (!asked_in_vain_.contains(replica)) source_ = replica;
  }

  // The new leader is asked next, and at once if a Fetch waits for the old one.
  void leader_has_changed(ReplicaId old_leader, ReplicaId new_leader);
  // Whether missing values may still come: there is room for them, and some replica has not been
  // asked in vain since the last value or the last change of leader.
  bool has_hope() const { return !has_asked_all_ && has_room(); }

  // Asks if a value is missing.
  void flush();
  void answered(const Outgoing& outgoing, const FetchedFields& answer);
  void failed(const Outgoing& outgoing);
  TimePoint next_tick() const;

  // Whether every other replica has truncated the values that this one needs, so that it cannot
  // catch up from their logs.
  bool is_behind_every_log() const {
    const std::vector<ReplicaId>& members = context_.quorum.members();
    return !has_no_source() && std::ranges::all_of(members, [this](ReplicaId each) {
      return each == context_.options.self || refused_.contains(each);
    });
  }

  // Whether some replica has truncated those values, and no other one has sent them for a while.
  bool needs_state() const { return hopeless_slot_ == context_.learner.learned() + 1; }

  // The answer to a Fetch of another replica, from memory.
  FetchedFields values_from(Slot first) const;

 private:
  void try_next();
  bool has_room() const;
  bool is_passed_over(ReplicaId replica) const;
  // Whether this replica is the only one that votes.
  bool has_no_source() const { return context_.quorum.size() == 1 && context_.is_voter(); }

  Context& context_;
  ReplicaId source_;
  protocol::CallId in_flight_ = 0;  // the Fetch whose answer is awaited; 0: none
  ReplicaId asked_;                 // with that Fetch
  bool has_asked_all_ = false;
  TimePoint ask_again_at_;
  std::set<ReplicaId> asked_in_vain_;  // replicas asked in vain for the next value
  std::set<ReplicaId> refused_;        // those of them that have truncated it
  Slot refused_slot_ = 0;              // the last one that some replica has truncated
  TimePoint refused_since_;
  Slot hopeless_slot_ = 0;  // the last of those that no other replica has sent in time
};

}  // namespace rkv::paxos
