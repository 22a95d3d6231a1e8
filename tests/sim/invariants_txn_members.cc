// The part of Transactions that follows the members.

#include <algorithm>

#include "sim/invariants_txn_records.h"

namespace rkv::sim {

using twopc::TxnId;

void Transactions::members_changed(const protocol::SetMembers& members, ReplicaId left) {
  members_ = members.replicas;
  for (const protocol::TransactionNumber& each : members.committed) {
    commits_without_coordinator({left, each.incarnation, each.number});
  }
}

// The lost coordinator may have aborted it, but must not have told its client so.
void Transactions::commits_without_coordinator(const TxnId& id) {
  Entry& entry = at(id);
  Copy& decision = copy(entry, id.coordinator);
  if (decision.durable == Has::kCommitted) return;
  decision.written = decision.durable = Has::kCommitted;
  if (dead_.contains(key_of(entry.origin))) {
    fail("what is refused never happens", id.coordinator, id,
         "is lost, and the others commit it, but its client was told that nothing has happened");
  }
  commits(id, entry);
}

void Transactions::state_copied(ReplicaId to, ReplicaId from, Position position) {
  const std::map<Position, TxnId>& source = of(from).positions;
  of(to).positions = std::map<Position, TxnId>(source.begin(), source.upper_bound(position));
  of(to).unapplied.clear();  // of an earlier copy, whose vote was taken back
  for (const auto& [where, id] : of(to).positions) {
    Copy& mine = copy(at(id), to);
    mine.written = mine.durable = Has::kCommitted;
    mine.position = where;
  }
}

std::vector<TxnId> Transactions::left_behind(ReplicaId replica,
                                             const std::vector<ReplicaId>& members) const {
  std::vector<TxnId> found;
  for (const auto& [id, entry] : entries_) {
    const Copy& mine = copy(entry, replica);
    const bool is_member =
        std::find(members.begin(), members.end(), id.coordinator) != members.end();
    if (mine.written == Has::kPrepared && id.coordinator != replica && !is_member) {
      found.push_back(id);
    }
  }
  return found;
}

}  // namespace rkv::sim
