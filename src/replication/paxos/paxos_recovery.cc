#include "replication/paxos/paxos_recovery.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/sequence_map.h"

namespace rkv::paxos {
namespace {

// The last record of each slot: it replaces the earlier ones.
SequenceMap<SlotRecord> last_records(const RecoveredLog& log) {
  SequenceMap<SlotRecord> records;
  for (const LogRecord& encoded : log.records) {
    std::optional<SlotRecord> record = decode_record(encoded);
    RKV_CHECK(record.has_value(), "the log holds records of this protocol");
    records[record->slot] = std::move(*record);
  }
  return records;
}

}  // namespace

RecoveredRoles recover_roles(const protocol::Recovery& recovery) {
  RecoveredRoles roles;
  const RecoveredLog& log = recovery.log;
  if (!log.hard_state.empty()) {
    const std::optional<HardState> hard_state = decode_hard_state(log.hard_state);
    RKV_CHECK(hard_state.has_value(), "the log holds a hard state of this protocol");
    roles.hard_state = *hard_state;
  }
  roles.hard_state.truncated = std::max(roles.hard_state.truncated, recovery.received);
  const SequenceMap<SlotRecord> records = last_records(log);
  // The last record of a slot has the chosen value if the slot is above the truncated ones and
  // known to be chosen. It is known if the hard state includes it, or the state: a state is saved
  // only after its log is durable. But if the log is damaged, a later record may be missing.
  const bool is_whole = !log.lost_up_to;
  const Slot known = std::max(roles.hard_state.chosen, recovery.applied);
  const auto is_chosen = [&](const SlotRecord& record) {
    return record.type == SlotRecord::Type::kChosen ||
           (is_whole && record.slot > roles.hard_state.truncated && record.slot <= known);
  };

  // Values that the state has already, kept for other replicas: backwards from the last applied
  // slot as long as they are known to be chosen.
  for (Slot slot = recovery.applied; slot > 0; --slot) {
    const SlotRecord* const found = records.find(slot);
    if (found == nullptr || !is_chosen(*found)) break;
    roles.kept.push_front(found->value);
  }
  Slot learned = recovery.applied;
  while (const SlotRecord* const next = records.find(learned + 1)) {
    if (!is_chosen(*next)) break;
    roles.to_apply.push_back(next->value);
    ++learned;
  }
  RKV_CHECK(!is_whole || learned >= roles.hard_state.chosen,
            "an undamaged log holds every chosen value that the state lacks");

  records.for_each([&](Slot slot, const SlotRecord& record) {
    if (slot <= learned || record.type != SlotRecord::Type::kAccepted) return;
    roles.votes[slot] = {record.ballot, record.value};
  });
  // Until this replica has learned everything up to there, it cannot know how it has voted. The
  // damage may have been found at an earlier start, and the replica may have known more slots to be
  // chosen before it.
  Slot suspect = roles.hard_state.suspect;
  if (log.lost_up_to) suspect = std::max({suspect, *log.lost_up_to, roles.hard_state.chosen});
  if (suspect > learned) roles.lost_up_to = suspect;
  return roles;
}

Slot truncated_at(const protocol::Recovery& recovery) {
  const HardState hard_state = decode_hard_state(recovery.log.hard_state).value_or(HardState());
  const SequenceMap<SlotRecord> records = last_records(recovery.log);
  Slot truncated = std::max(hard_state.chosen, recovery.received);
  while (truncated > recovery.received && records.contains(truncated)) --truncated;
  return std::max(truncated, hard_state.truncated);
}

}  // namespace rkv::paxos
