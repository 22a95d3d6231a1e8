#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "base/ids.h"
#include "kv/changes.h"
#include "kv/event.h"
#include "kv/lease_table.h"
#include "kv/scan.h"
#include "kv/undo_log.h"

namespace rkv::kv {

// The part of a store that serves leases, watches and reads at a revision: the leases, the marks,
// and the history. The store passes each change to it. For one thread.
class Coordination {
 public:
  Coordination(Position applied, LeaseTable leases, const StateMarks& marks)
      : applied_(applied), leases_(std::move(leases)), marks_(marks), undo_(applied) {}

  const LeaseTable& leases() const { return leases_; }
  const StateMarks& marks() const { return marks_; }
  // The first position whose events can be read; above the last one if there is none.
  Position oldest() const { return std::max(undo_.first(), marks_.compacted); }
  std::size_t history_bytes() const { return undo_.bytes(); }
  bool keeps_history() const { return undo_.is_on(); }

  // For the store. Each position is begin(), note() before each change of an entry, and end().
  void keep_history(std::size_t bytes_max) { undo_.set_limit(bytes_max); }
  void begin(Position position, const OtherChanges& others);
  void note(const Change& change, const EntryInRange* before);
  void end() { undo_.end(); }

  // Store::events(), and Store::scan() with Scan::as_of.
  EventPage events(const EventQuery& query, UndoLog::FindPresent find) const;
  ScanPage scan(const Scan& scan, NextEntry next) const;

 private:
  Position applied_;
  LeaseTable leases_;
  StateMarks marks_;
  UndoLog undo_;
};

}  // namespace rkv::kv
