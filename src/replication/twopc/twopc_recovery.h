#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/log_record.h"
#include "replication/twopc/twopc_records.h"

namespace rkv::twopc {

// The contents of a replica's log, read from its first record to the last.
struct LogContents {
  // A commit, as coordinator or as participant.
  struct Commit {
    Record::Type type = Record::Type::kDecided;  // or kCommitted
    TxnId id;
    Position position = 0;
    std::uint64_t prepared = 0;  // its kPrepared record; 0: none, or truncated
    std::uint64_t number = 0;    // its own record
    TxnPtr transaction;          // null if truncated, because the state has it
    bool is_finished = false;    // kDecided only: every participant has the commit on disk
  };
  struct Prepared {
    TxnPtr transaction;
    std::uint64_t number = 0;
  };

  HardState hard_state;
  std::vector<Commit> commits;             // in the order of their positions
  std::map<TxnId, Prepared> in_doubt;      // prepared, without an outcome
  std::map<TxnId, std::uint64_t> refused;  // with the number of the kRefused record
  std::vector<TxnId> aborted;
};

// Crashes if the log has records that no replica writes, because their meaning is unknown.
LogContents read_log(const RecoveredLog& log);

}  // namespace rkv::twopc
