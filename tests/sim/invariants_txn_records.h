#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/log_record.h"
#include "replication/protocol/event.h"
#include "replication/twopc/twopc_records.h"
#include "replication/twopc/twopc_transaction.h"
#include "sim/violation.h"

namespace rkv::sim {

struct TxnIdHash {
  std::size_t operator()(const twopc::TxnId& id) const noexcept {
    return id.number ^ std::size_t{id.incarnation} << 24U ^
           std::size_t{id.coordinator.value} << 48U;
  }
};
// For lookups alone: a run must not depend on the order of its elements.
template <typename Value>
using ByTxn = std::unordered_map<twopc::TxnId, Value, TxnIdHash>;

// The records that every replica has written about every transaction, over all crashes. They give
// the true outcome of each transaction, which no replica needs to know. Checks that
// - a transaction id names one transaction for ever, and is given by its coordinator in the
//   incarnation that it contains; a write that is tried again keeps its timestamp;
// - all replicas that decide a transaction decide the same, and none changes its decision (AC1,
//   AC2);
// - a commit is decided only when every other replica has durably prepared the transaction (AC3),
//   and not if the client was told that nothing has happened;
// - a replica that has refused a transaction does not prepare it, and a replica that has prepared
//   it does not refuse it;
// - a replica has only one transaction prepared for a key, until it has logged its commit or was
//   told that it was aborted; if it was decided, until it is applied; also over restarts;
// - a transaction that is called finished is committed everywhere, or nowhere;
// - an operation is committed once;
// - a replica that has left commits nothing;
// - records that are still needed are in the log after restarts and truncations.
class Transactions {
 public:
  using IncarnationOf = std::function<Incarnation(ReplicaId replica)>;
  // The record that a replica has of a transaction. The coordinator's decision is its kCommitted.
  enum class Has : std::uint8_t { kNothing, kPrepared, kRefused, kAborted, kCommitted };

  // `violation` must outlive the object.
  Transactions(std::size_t replicas, IncarnationOf incarnation_of, Violation& violation)
      : incarnation_of_(std::move(incarnation_of)), violation_(violation), replicas_(replicas) {
    for (std::uint32_t i = 1; i <= replicas; ++i) members_.push_back(ReplicaId{i});
  }

  // A replica sends or writes a transaction.
  void named(ReplicaId by, const twopc::Txn& transaction);
  // Its coordinator begins the transaction, or continues it.
  void begun(ReplicaId by, const twopc::Txn& transaction);
  // Decodes a record of a replica's log; reports a violation if it is not valid.
  std::optional<twopc::Record> decode(ReplicaId replica, const LogRecord& record);
  // A replica has given this record to its log.
  void written(ReplicaId replica, const twopc::Record& record);
  // From now on this record would survive a crash.
  void durable(ReplicaId replica, const LogRecord& record);
  // A replica has started with these records in its log, and with the state of position `saved`.
  void recovered(ReplicaId replica, const RecoveredLog& log, Position saved);
  // A running replica has read these records from its log; its state on disk has position `saved`.
  void read_again(ReplicaId replica, const RecoveredLog& log, Position saved);
  // A replica's log may drop the records up to this number.
  void truncate(ReplicaId replica, Position number, Position saved);
  // A replica reports that a transaction was aborted.
  void aborted(ReplicaId by, const twopc::TxnId& id);
  // A running replica was told that a transaction was aborted.
  void told_aborted(ReplicaId replica, const twopc::TxnId& id);
  bool was_told_aborted(ReplicaId replica, const twopc::TxnId& id) const;
  // A coordinator reports that all transactions before this one are finished: committed everywhere,
  // or aborted.
  void finished_below(ReplicaId coordinator, const twopc::TxnMark& mark);
  // A client was told that its write has not been applied and never will be.
  void nothing_happened(ReplicaId by, const twopc::Origin& origin);
  // The same for all attempts of its write.
  void refused(const OperationId& operation);
  // From now on these replicas vote. The others have left, and need no outcome any more. If one was
  // lost, the others have decided its transactions in doubt.
  void members_changed(const protocol::SetMembers& members, ReplicaId left);
  // A new replica has the state of another one, of this position, and with it the commits.
  void state_copied(ReplicaId to, ReplicaId from, Position position);
  // A replica applies the command at a position, which frees the locks. Returns the transaction
  // there; null if no durable record has it.
  const twopc::TxnId* applies(ReplicaId replica, Position position);

  // The record that a replica would have after a crash.
  Has has(ReplicaId replica, const twopc::TxnId& id) const;
  // The record that it has, or is about to have.
  Has has_written(ReplicaId replica, const twopc::TxnId& id) const;
  // Whether all replicas have the outcome, so that only late queries are still under way.
  bool is_finished(const twopc::TxnId& id) const;
  bool is_committed(const twopc::TxnId& id) const {
    return has(id.coordinator, id) == Has::kCommitted;
  }
  // The transaction that has committed an operation; null if there is none.
  const twopc::TxnId* committed(const OperationId& operation) const;
  // Writes of other replicas on this key that this replica has durably voted for and not applied:
  // they may be committed elsewhere.
  std::vector<twopc::TxnId> in_doubt(ReplicaId replica, std::string_view key) const;
  // Whether there is such a transaction, or one that may still become one.
  bool is_held(ReplicaId replica, std::string_view key) const;
  // Transactions that this replica has voted for, without an outcome, and whose coordinators are
  // not among `members`.
  std::vector<twopc::TxnId> left_behind(ReplicaId replica,
                                        const std::vector<ReplicaId>& members) const;
  // Whether a transaction is not applied, and not known to be aborted.
  bool is_open(ReplicaId replica, const twopc::TxnId& id) const;
  // Whether one transaction is older than another; both must have begun.
  bool is_older(const twopc::TxnId& id, const twopc::TxnId& other) const;
  // Transactions of other replicas on this key that this one has voted for or is about to, and
  // whose outcome it does not know; and the last commit that is not applied.
  std::vector<twopc::TxnId> holders(ReplicaId replica, std::string_view key) const;
  std::uint64_t command_of(const twopc::TxnId& id) const { return find(id)->command; }  // hash
  const std::vector<std::string>& keys_of(const twopc::TxnId& id) const { return find(id)->keys; }

  // A transaction whose outcome a replica does not know; nothing if it knows all.
  std::optional<twopc::TxnId> undecided(ReplicaId replica) const;
  std::uint64_t begun_count() const { return begun_; }
  std::uint64_t committed_count() const { return committed_; }
  std::uint64_t aborted_count() const { return aborted_; }

 private:
  using Number = std::uint64_t;  // of a record; 0: there is none
  struct Copy {
    Has written = Has::kNothing;
    Has durable = Has::kNothing;
    Number transaction_at = 0;  // numbers of the durable records, if there are any
    Number outcome_at = 0;
    Position position = 0;      // position where it is applied
    bool finished = false;      // in the coordinator's copy: all replicas have it
    bool told_aborted = false;  // the process was told
  };
  struct Entry {
    bool named = false;
    bool begun = false;
    bool aborted = false;
    twopc::Timestamp timestamp;
    twopc::Origin origin;
    OperationId operation;
    std::vector<std::string> keys;
    std::uint64_t command = 0;  // its hash
    std::vector<Copy> copies;   // one for each replica
  };
  using Keys = std::map<std::string, twopc::TxnId, std::less<>>;
  struct Replica {
    Keys locks;
    Keys unapplied;                 // the last commit of another replica that is not applied
    std::set<twopc::TxnId> needed;  // transactions whose records may still be needed
    std::map<Position, twopc::TxnId> positions;
  };
  using OriginKey = std::tuple<ReplicaId, Incarnation, std::uint64_t>;
  static OriginKey key_of(const twopc::Origin& it) {
    return {it.replica, it.incarnation, it.proposal};
  }

  Entry& at(const twopc::TxnId& id);
  const Entry* find(const twopc::TxnId& id) const;
  Replica& of(ReplicaId replica) { return replicas_[replica.value - 1]; }
  static Copy& copy(Entry& entry, ReplicaId replica) { return entry.copies[replica.value - 1]; }
  static const Copy& copy(const Entry& entry, ReplicaId replica) {
    return entry.copies[replica.value - 1];
  }
  void lock(ReplicaId replica, const twopc::TxnId& id, const Entry& entry);
  static void forget(Keys& keys, const twopc::TxnId& id, const Entry& entry);
  void prepares(ReplicaId replica, const twopc::Record& record);
  void decides(ReplicaId replica, const twopc::Record& record);
  void learns(ReplicaId replica, const twopc::Record& record);
  void finishes(ReplicaId replica, const twopc::Record& record);
  void becomes(ReplicaId replica, const twopc::Record& record, Has has);
  void commits(const twopc::TxnId& id, const Entry& entry);
  void commits_without_coordinator(const twopc::TxnId& id);
  bool is_needed(const twopc::TxnId& id, const Copy& copy, Position saved, ReplicaId replica) const;
  void check_kept(ReplicaId replica, const RecoveredLog& log, Position saved);
  void take_up(ReplicaId replica, Position saved);
  void fail(std::string_view invariant, ReplicaId replica, const twopc::TxnId& id,
            const std::string& what);

  const IncarnationOf incarnation_of_;
  Violation& violation_;
  std::vector<Replica> replicas_;
  std::vector<ReplicaId> members_;
  std::map<twopc::TxnId, Entry> entries_;
  ByTxn<Entry*> index_;  // of entries_, which nearly every event looks up
  std::map<OriginKey, twopc::TxnId> first_tries_;
  // By the incarnation of the coordinator, because writes of an earlier incarnation are over after
  // a restart.
  std::map<std::pair<twopc::Timestamp, Incarnation>, OriginKey> timestamps_;
  std::set<OriginKey> dead_;  // writes that are never applied
  std::map<OriginKey, twopc::TxnId> committed_origins_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, twopc::TxnId> operations_;  // client, sequence
  std::set<std::pair<std::uint64_t, std::uint64_t>> refused_;  // client and sequence of writes that
                                                               // never happen
  std::map<ReplicaId, twopc::TxnMark> marks_;                  // the highest mark of each
                                                               // coordinator
  std::uint64_t begun_ = 0;
  std::uint64_t committed_ = 0;
  std::uint64_t aborted_ = 0;
};

std::string_view to_string(Transactions::Has has);

}  // namespace rkv::sim
