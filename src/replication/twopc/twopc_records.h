#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/log_record.h"
#include "replication/twopc/twopc_transaction.h"

namespace rkv::twopc {

// ---- Data on disk ----
//
// The slot of a record is its number in this replica's log, from 1. It means nothing to other
// replicas.

struct Record {
  enum class Type : std::uint32_t {
    kPrepared = 1,   // by a participant: it votes yes, and keeps the locks until the outcome
    kDecided = 2,    // by the coordinator: commit. Without this record nothing is decided
    kCommitted = 3,  // by a participant: a prepared transaction was committed
    kAborted = 4,    // by a participant: a prepared transaction was aborted
    kRefused = 5,    // by a participant: it has not voted for this transaction, and never will
    kFinished = 6,   // by the coordinator: every participant has its commit on disk
  };
  Type type = Type::kPrepared;
  std::uint64_t number = 0;  // of the record
  TxnId id;
  // For kDecided and kCommitted: the position at which this replica applies the transaction.
  Position position = 0;
  TxnPtr transaction;  // for kPrepared and kDecided, else null
};
LogRecord encode_record(const Record& record);
// Nothing if it is not a record of this protocol.
std::optional<Record> decode_record(const LogRecord& record);

// The hard state of a replica. Every batch of the log has it.
struct HardState {
  std::uint64_t truncated = 0;  // not needed up to this record; the log may still have them
  std::uint64_t last = 0;       // the number of the last record
  std::uint64_t clock = 0;      // Lamport clock
  static void fields(auto& io, auto& it) { io(it.truncated, it.last, it.clock); }
};
std::string encode_hard_state(const HardState& hard_state);
// Nothing if the bytes are not a hard state.
std::optional<HardState> decode_hard_state(std::string_view bytes);

}  // namespace rkv::twopc
