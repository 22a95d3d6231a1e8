#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "replication/protocol/effect.h"
#include "replication/protocol/protocol.h"
#include "replication/twopc/twopc_records.h"

namespace rkv::twopc {

// The log records of one replica, and the order in which it applies commits.
//
// A commit gets its position when its record is appended, and is applied when the record is
// durable. So the order of the records shows which commits the state at a position includes. A
// record stays in the log as long as it is pinned. The log is truncated below the first pinned
// record.
class Ledger {
 public:
  // A durable commit, which is applied next.
  struct Durable {
    Record::Type type = Record::Type::kDecided;  // or kCommitted
    std::uint64_t number = 0;                    // of the record
    Position position = 0;
    TxnPtr transaction;
  };

  // Continues after the end of the log, with everything up to `applied` in the state. Records that
  // are still needed must be pinned before the next flush().
  void recover(const HardState& hard_state, Position applied);
  // A commit that the log held at the start, and that the state may lack. Call this in the order of
  // the records. Returns true if the commit must be applied now.
  bool replay(Position position, std::uint64_t prepared, std::uint64_t number);

  // Protocol::skip_to()
  void skip_to(Position applied) { last_position_ = applied_ = applied; }

  // Appends a record to the batch of this turn, and returns its number.
  std::uint64_t append(Record::Type type, const TxnId& id, TxnPtr transaction = nullptr);
  // The same for a record that nobody waits for: it is written with the next batch.
  void append_lazily(Record::Type type, const TxnId& id);
  // Writes the lazily appended records in this turn, because the log is about to be read.
  void hurry(TimePoint now) { lazy_due_ = lazy_.empty() ? kNever : now; }
  // Appends the commit of a transaction. The commit is applied when the record is durable. This
  // record and the record `prepared` (0: there is none) are needed until the state that includes
  // the commit is saved.
  std::uint64_t append_commit(Record::Type type, TxnPtr transaction, std::uint64_t prepared);

  // The Persist that makes everything appended so far durable.
  protocol::SyncPoint sync() const { return batch_.empty() ? syncs_ : syncs_ + 1; }
  // Whether all records are durable, except those that were appended lazily.
  bool is_synced() const { return persisted_ >= sync(); }
  // The commits that this Persist has made durable, in the order of their positions.
  std::vector<Durable> persisted(protocol::SyncPoint sync);
  // The state on disk includes everything up to this position.
  void saved(Position position);

  // Keeps a record in the log until unpin(). Pins are counted.
  void pin(std::uint64_t number);
  void unpin(std::uint64_t number);

  // Ends a turn: writes the appended records, and truncates the log.
  void flush(TimePoint now, std::uint64_t clock, protocol::Effects& effects);
  TimePoint next_tick() const { return lazy_due_; }

  Position applied() const { return applied_; }  // the last position handed out to be applied

 private:
  struct Waiting {
    protocol::SyncPoint sync = 0;
    Durable commit;
  };
  struct Unsaved {
    Position position = 0;
    std::uint64_t prepared = 0;  // a record, or 0
    std::uint64_t committed = 0;
  };
  std::uint64_t encode(Record record);
  std::uint64_t truncated() const { return pins_base_ - 1; }

  std::uint64_t last_number_ = 0;
  Position last_position_ = 0;  // of the last commit appended
  Position applied_ = 0;
  protocol::SyncPoint syncs_ = 0;
  protocol::SyncPoint persisted_ = 0;
  std::vector<LogRecord> batch_;    // of this turn
  std::vector<Record> lazy_;        // for the next batch
  TimePoint lazy_due_ = kNever;     // when they are written even without a batch
  std::deque<Waiting> waiting_;     // commits that are not durable yet
  std::deque<Unsaved> unsaved_;     // applied or about to be, and not in the state on disk
  std::deque<std::uint16_t> pins_;  // the count of each record, from pins_base_ on
  std::uint64_t pins_base_ = 1;
  // The truncation points in the hard states of the Persists. The log is truncated only when the
  // hard state is durable. So no start takes the rest of a partly deleted section for the whole.
  std::deque<std::pair<protocol::SyncPoint, std::uint64_t>> cuts_;
  std::uint64_t cut_written_ = 0;
  std::uint64_t cut_allowed_ = 0;
  std::uint64_t cut_reported_ = 0;
};

}  // namespace rkv::twopc
