#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/log_record.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/paxos_records.h"
#include "sim/violation.h"

namespace rkv::sim {

using ReplicaSet = std::uint32_t;  // one bit for each replica

// A record of a log, with hashes in place of the commands.
struct DurableRecord {
  paxos::SlotRecord::Type type = paxos::SlotRecord::Type::kAccepted;
  paxos::Slot slot = 0;
  paxos::Ballot ballot;
  std::uint64_t value = 0;    // its hash
  std::uint64_t command = 0;  // hash of its command
  // Of a member list: those that vote, and the slot of the list that it changes.
  ReplicaSet voters = 0;
  paxos::Slot after = 0;
};
struct DurableBatch {
  std::vector<DurableRecord> records;
  paxos::HardState hard_state;
};
// Decodes a record of a log; false if it is not valid.
bool decode(const LogRecord& record, DurableRecord* out);
// Decodes a batch that a protocol wrote.
DurableBatch decode(const LogBatch& batch);

// The votes that replicas have made durable, over all crashes. They tell which values are chosen,
// which no replica needs to know. For each slot only the members count that the last list below it
// names. Checks that
// - at most one value is chosen for a slot: a value that a majority has durably accepted at one
//   ballot;
// - a slot and a ballot have only one value, in votes and in proposals;
// - a proposal excludes that another value is chosen at a lower ballot, and if a value is chosen
//   already, it proposes that value;
// - a replica's promise never decreases, also over a restart, and it accepts nothing below the
//   promise;
// - for every slot that a log calls chosen and that was not in the state at the start, the log has
//   the chosen value and no other one; after a restart it has everything that was durable;
//   truncated slots are durable in the state;
// - for every slot in the state on disk a log has the chosen value, except for truncated slots;
// - only a damaged log reports that it has lost records;
// - a replica whose log was never damaged can send others as many of the last chosen values as it
//   has to keep, also after a restart.
class Votes {
 public:
  using IsDamaged = std::function<bool(ReplicaId replica)>;
  // `kept_slots`: as in Facts. `violation` must outlive the object.
  Votes(std::size_t replicas, IsDamaged is_damaged, std::uint64_t kept_slots, Violation& violation);

  // A replica has started with these records in its log, and with the state of position `saved`.
  void recovered(ReplicaId replica, const RecoveredLog& log, Position saved);
  // A running replica has read these records from its log.
  void read_again(ReplicaId replica, const RecoveredLog& log) { check_kept(replica, log); }
  // From now on its state of this position would survive a crash.
  void saved(ReplicaId replica, Position position);
  // The same for a state that came from another replica: its log has nothing of it.
  void received(ReplicaId replica, Position position);
  // From now on a batch of its log would survive a crash.
  void durable(ReplicaId replica, const DurableBatch& batch);
  // It applies the chosen value of this slot.
  void applied(ReplicaId replica, paxos::Slot slot);
  // It can send others the chosen values of the slots after this one.
  void keeps_behind(ReplicaId replica, paxos::Slot truncated);
  // A replica's log may drop the slots up to this one; `saved` is the durable position of the
  // state.
  void truncate(ReplicaId replica, paxos::Slot slot, Position saved);
  // A replica proposes a value.
  void proposed(paxos::Slot slot, const paxos::Ballot& ballot, std::uint64_t value);

  // The durable hard state of a replica.
  const paxos::HardState& hard_state(ReplicaId replica) const { return of(replica).hard_state; }
  // Its record of a slot; ballot 0 if there is none or it was truncated; type kChosen if the value
  // is known to be chosen.
  const DurableRecord& record(ReplicaId replica, paxos::Slot slot) const;
  paxos::Slot last_slot(ReplicaId replica) const { return of(replica).records.size(); }
  paxos::Slot cut_of(ReplicaId replica) const { return of(replica).truncated; }
  // Whether it has ever durably accepted this value at that ballot.
  bool has_voted(ReplicaId replica, paxos::Slot slot, const paxos::Ballot& ballot,
                 std::uint64_t value) const;

  // Every slot up to this one is chosen.
  paxos::Slot chosen_prefix() const { return chosen_prefix_; }
  bool is_chosen(paxos::Slot slot) const { return slot <= slots_.size() && at(slot).chosen; }
  // Hashes of a chosen value and its command.
  std::uint64_t chosen_value(paxos::Slot slot) const { return at(slot).value; }
  std::uint64_t chosen_command(paxos::Slot slot) const { return at(slot).command; }
  std::uint64_t chosen_count() const { return chosen_count_; }

 private:
  // The events at one ballot of a slot.
  struct Round {
    paxos::Ballot ballot;
    std::uint64_t value = 0;
    ReplicaSet voters = 0;
  };
  struct SlotState {
    bool chosen = false;
    paxos::Ballot ballot;  // the lowest ballot that is known to have chosen the value
    std::uint64_t value = 0;
    std::uint64_t command = 0;
    std::vector<Round> rounds;  // in the order in which they were first seen
  };
  struct ReplicaState {
    paxos::HardState hard_state;
    std::vector<DurableRecord> records;  // of slot i + 1
    paxos::Slot truncated = 0;
    paxos::Slot lost = 0;         // records up to this slot were damaged once
    Position saved = 0;           // position of the state that a crash would leave
    Position received = 0;        // position of the last state that came from another replica
    paxos::Slot applied_max = 0;  // the highest over all its starts
  };

  ReplicaState& of(ReplicaId replica) { return replicas_[replica.value - 1]; }
  const ReplicaState& of(ReplicaId replica) const { return replicas_[replica.value - 1]; }
  SlotState& at(paxos::Slot slot);
  const SlotState& at(paxos::Slot slot) const { return slots_[slot - 1]; }
  Round* round_of(SlotState& slot, const paxos::Ballot& ballot);
  void check_saved(ReplicaId replica, paxos::Slot first, paxos::Slot last);
  void accepted(ReplicaId replica, const DurableRecord& record);
  void learned(ReplicaId replica, const DurableRecord& record);
  void choose(const Round& round, const DurableRecord& record);
  // Whether these replicas are a majority of the members for a slot.
  bool are_majority(ReplicaSet replicas, paxos::Slot slot) const;
  void store(ReplicaId replica, const DurableRecord& record);
  void check_hard_state(ReplicaId replica, const paxos::HardState& hard_state);
  static void forget(ReplicaState& state, paxos::Slot lost);
  bool all_have_applied(paxos::Slot slot) const;
  void check_kept(ReplicaId replica, const RecoveredLog& log);
  std::string describe(ReplicaId replica, paxos::Slot slot) const;
  void fail(std::string_view invariant, ReplicaId replica, paxos::Slot slot, std::string what);

  // The lists that were chosen, each with its slot. The first one has all replicas.
  std::vector<std::pair<paxos::Slot, ReplicaSet>> lists_;
  const IsDamaged is_damaged_;
  const std::uint64_t kept_slots_;
  Violation& violation_;
  std::vector<ReplicaState> replicas_;
  std::vector<SlotState> slots_;  // of slot i + 1
  paxos::Slot chosen_prefix_ = 0;
  std::uint64_t chosen_count_ = 0;
};

}  // namespace rkv::sim
