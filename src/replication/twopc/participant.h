#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/key_hash.h"
#include "base/lookup_table.h"
#include "base/sequence_map.h"
#include "base/time.h"
#include "replication/protocol/protocol.h"
#include "replication/twopc/twopc_context.h"
#include "replication/twopc/twopc_recovery.h"
#include "replication/twopc/view.h"

namespace rkv::twopc {

// The participant of two-phase commit: votes on the transactions that other replicas coordinate,
// holds their locks until it knows the outcome, and asks for the outcome if none arrives. It also
// decides when reads of this replica may run: they wait for transactions that may be committed
// already.
class Participant {
 public:
  explicit Participant(Context& context)
      : context_(context), unapplied_(KeyHash{context.options.hash_seed}) {}

  // Continues with the votes and the outcomes that the log has.
  void recover(const LogContents& contents);
  // Commits all transactions in doubt. For a replica whose cluster has no other members: no other
  // replica can know the outcomes, and clients may have been told that these writes succeeded.
  void commit_in_doubt();
  // Stops until the next recover(): everything that is not on disk is forgotten. Reads wait.
  void stop();
  bool is_running() const { return is_running_; }

  // ---- Messages of coordinators ----

  // Votes. The answer must wait for the ledger's sync().
  TxnPreparedFields prepare(ReplicaId from, const TxnPrepare& message);
  // Takes outcomes. Claims that are granted or die through this are in take_woken().
  TxnDecidedFields decide(ReplicaId from, const TxnDecide& message);
  void decided(const TxnId& id, Decision decision);

  // ---- In doubt ----

  // The outcome of a transaction that another replica coordinates, as far as this participant knows
  // it. If it has not voted yet, it now refuses durably, and will never vote; the answer must then
  // wait for the ledger's sync().
  KnownOutcome known_outcome(const TxnId& id);
  void answered(const Outgoing& outgoing, const TxnOutcome& answer);
  void not_answered(const Outgoing& outgoing);
  void peer_is_up(ReplicaId peer);

  // ---- Locks, reads, time ----

  // A waiting transaction has its locks now, or has died.
  void granted(const TxnId& id);
  void died(const TxnId& id);
  // Transactions of this replica's own clients that were granted their locks or died through this
  // participant's actions, since the last call.
  LockTable::Woken take_woken() { return std::exchange(woken_, {}); }

  // Members have left, or had left before the start. Ends their transactions: `committed` are
  // committed, and all others aborted. If the role is stopped, that happens when it starts again.
  void end_without_coordinator(std::vector<protocol::TransactionNumber> committed);
  // Whether each transaction that this replica has voted for is ended here. Those of the lost one
  // may lack their outcome.
  bool is_quiet(ReplicaId lost) const;
  std::vector<protocol::InDoubt> in_doubt_of(ReplicaId coordinator) const;
  bool has_committed(const TxnId& id) const;

  void add_read(protocol::ReadId read, const std::string& key);
  // A commit is applied: the reads that waited for it run.
  void applied(const TxnPtr& transaction);
  // Asks the state (protocol::Check) whether it knows an operation. Waits until every known commit
  // of the key is applied, and no transaction on the key is in doubt.
  void add_check(protocol::CallId check, const OperationId& operation,
                 protocol::ProposalId proposal, const std::string& key);

  void tick();
  TimePoint next_tick() const;
  // Sends late votes and queries.
  void flush();

  void describe(View& view) const;
  std::size_t in_doubt() const { return in_doubt_; }

 private:
  // A read, or a check of the state, that waits for the end of a transaction.
  struct Reader {
    std::string key;
    TimePoint came_at;
    protocol::ReadId read = 0;  // 0: a check
    protocol::Check check;
  };
  using ReaderId = std::uint64_t;
  // A transaction that another replica coordinates, until that replica reports it as finished.
  struct Entry {
    enum class State {
      kWaiting,    // for its locks
      kPrepared,   // it has voted yes
      kEnding,     // committed, and not applied yet
      kCommitted,  // applied; as for the states below, only the outcome is kept
      kAborted,
      kRefused,  // it has not voted, and never will
    };
    State state = State::kWaiting;
    bool is_in_doubt = false;    // its coordinator is down, or the outcome overdue
    TxnPtr transaction;          // while it is open: until it is applied or aborted
    std::uint64_t prepared = 0;  // the number of its record
    std::uint64_t outcome = 0;   // the number of the outcome's record, which is pinned; 0: none
    TimePoint since;             // when it voted
    TimePoint ask_at;            // when to ask for the outcome
    std::vector<ReaderId> readers;
  };
  // The transactions of one incarnation of a coordinator.
  using Entries = SequenceMap<Entry>;

  static Claim claim_of(const Txn& transaction) { return {transaction.timestamp, transaction.id}; }
  // Null if the transaction is unknown.
  Entry* find(const TxnId& id);
  // The entry of a transaction; if it is unknown, a new one that waits.
  Entry& entry_of(const TxnId& id) { return entries_[{id.coordinator, id.incarnation}][id.number]; }
  // An entry has its transaction from open() to close().
  void open(Entry& entry, TxnPtr transaction);
  TxnPtr close(Entry& entry);
  Vote vote(const TxnPtr& transaction, std::string* reason);
  void write_prepared(Entry& entry);
  void commit(const TxnId& id, Entry& entry);
  void refuse(const TxnId& id, Entry& entry);
  void abort(const TxnId& id, Entry& entry);
  void release(const Txn& transaction);
  void end_those_of_left();
  void saw_mark(ReplicaId coordinator, const TxnMark& mark);
  bool is_finished(const TxnId& id) const;
  void ask_later(const TxnId& id, Entry& entry);
  void ask_now(const TxnId& id, Entry& entry);
  bool asks_at(TimePoint at, const TxnId& id);
  void not_in_doubt(Entry& entry);
  bool is_overdue(const Entry& entry) const;
  void add_reader(Reader reader);
  // The same, but waits only for commits that are not applied yet.
  void add_reader_behind(Reader reader);
  Entry* blocking(const std::string& key);
  void serve(Reader& reader);
  void send_votes();
  void send_questions();

  Context& context_;
  bool is_running_ = true;
  std::map<std::pair<ReplicaId, Incarnation>, Entries> entries_;  // by coordinator
  std::size_t open_ = 0;                                          // open entries
  std::size_t open_bytes_ = 0;                                    // bytes of their commands
  std::size_t in_doubt_ = 0;                                      // entries in doubt
  std::map<ReplicaId, TxnMark> finished_below_;
  // Of members that have left; nothing: that is not known yet.
  std::optional<std::vector<protocol::TransactionNumber>> committed_of_left_;
  // By key: the last commit that is not applied yet.
  LookupTable<std::string, TxnId, KeyHash> unapplied_;
  // When to ask for each outcome, in order of time. May have old times of entries that do not ask
  // then any more.
  std::deque<std::pair<TimePoint, TxnId>> asking_;
  std::set<ReplicaId> asked_;  // replicas that have not answered a query yet
  std::map<ReplicaId, std::vector<LateVote>> late_votes_;
  std::map<ReaderId, Reader> readers_;  // in order of arrival
  ReaderId next_reader_ = 1;
  std::vector<ReaderId> readers_of_stopped_;
  std::vector<std::uint64_t> pins_of_stopped_;
  LockTable::Woken woken_;
};

}  // namespace rkv::twopc
