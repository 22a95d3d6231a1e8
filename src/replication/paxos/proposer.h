#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "replication/paxos/ballot.h"
#include "replication/paxos/paxos_messages.h"
#include "replication/paxos/paxos_options.h"
#include "replication/paxos/value.h"
#include "replication/protocol/quorum.h"

namespace rkv::paxos {

// The proposer of "Paxos Made Simple" for one ballot and all slots: phase 1 once for all of them,
// then phase 2 slot by slot. A replica makes a new proposer for each ballot.
//
// The leader of the paper is the replica whose proposer has completed phase 1.
class Proposer {
 public:
  Proposer(const Options& options, const protocol::Quorum& quorum, const Ballot& ballot)
      : options_(options), quorum_(quorum), ballot_(ballot) {}

  const Ballot& ballot() const { return ballot_; }

  // ---- Phase 1 ----

  // A member's promise: the last slot up to which it knows all to be chosen, and its votes above
  // that.
  void add_promise(ReplicaId from, Slot chosen, const std::vector<AcceptedValue>& accepted);
  bool has_majority() const { return promises_.count() >= quorum_.majority(); }
  // Ends phase 1. This replica must have learned everything up to chosen(): otherwise it might not
  // know the members whose votes count. In every slot above chosen() for which a member of the
  // majority has a vote, the value with the highest ballot is proposed again. Gaps between those
  // slots are filled with no-ops. Slots up to chosen() are chosen already: their values are
  // learned, never proposed. A member list ends the ballot, so nothing is proposed above it.
  void begin_phase_two();
  bool is_leading() const { return leading_; }
  // The member that has learned everything up to the slot where this proposer began.
  ReplicaId most_learned() const { return most_learned_; }

  // ---- Phase 2 ----

  // Whether a member list is proposed: nothing can be proposed above it at this ballot.
  bool is_closed() const { return is_closed_; }
  // Whether that list, or another value in its slot, is chosen: this ballot is over.
  bool is_over() const { return is_closed_ && chosen_ + 1 == next(); }

  // Whether one more value of this size may be proposed now, if at most `open_bytes_max` may be
  // open.
  bool has_room(std::size_t bytes, std::size_t open_bytes_max) const;
  // Proposes a value for the next slot.
  void propose(Value value);
  // A replica has accepted the values of `count` slots. Only the votes of members with a vote
  // count. chosen() grows if that makes a majority.
  void add_votes(ReplicaId from, Slot first, std::size_t count);
  bool has_vote(Slot slot, ReplicaId from) const;

  // Every slot up to this one is chosen, as far as this proposer knows.
  Slot chosen() const { return chosen_; }
  // The last slot inherited from earlier ballots. Once chosen() has reached it, this leader knows
  // everything that earlier leaders may have confirmed to clients.
  Slot inherited() const { return inherited_; }
  // The slot that the next value gets.
  Slot next() const { return base_ + instances_.size() + 1; }
  // Whether value() may be called: the slot is open, or chosen and not dropped yet.
  bool has_value(Slot slot) const { return slot > base_ && slot < next(); }
  const Value& value(Slot slot) const { return instances_[slot - base_ - 1].value; }
  // Everything up to this slot has been learned, from this proposer or elsewhere: drops the values.
  void learned(Slot slot);

 private:
  // A slot in which a value was proposed.
  struct Instance {
    Value value;
    protocol::Votes votes;
  };

  void advance_chosen();
  void choose_next();

  const Options& options_;
  const protocol::Quorum& quorum_;
  const Ballot ballot_;

  protocol::Votes promises_;
  std::map<Slot, AcceptedValue> highest_;  // the vote with the highest ballot, for each slot
  ReplicaId most_learned_;

  bool leading_ = false;
  bool is_closed_ = false;
  Slot chosen_ = 0;
  Slot inherited_ = 0;
  Slot base_ = 0;                   // instances_[0] belongs to the slot after this one
  std::deque<Instance> instances_;  // of consecutive slots
  std::size_t open_bytes_ = 0;      // of the values above chosen_
};

}  // namespace rkv::paxos
