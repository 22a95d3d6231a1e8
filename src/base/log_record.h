#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

namespace rkv {

// A record that a replication protocol logs about one slot. The latest record of a slot is valid.
struct LogRecord {
  static constexpr std::size_t kHeadSizeMax = 64;  // bytes

  std::uint32_t type = 0;  // defined by the protocol that writes it, from 1
  Position slot = 0;       // the slot that it is about, from 1
  std::string head;        // its small part, for example a ballot
  SharedBytes body;        // its large part; may be null
};

// Records that become durable together, with the replica's hard state at that time. The hard state
// is a few bytes, such as the promised ballot and the slot up to which all is chosen. It is valid
// until a later batch brings a new one. So the last intact batch holds everything that the replica
// must not forget.
struct LogBatch {
  static constexpr std::size_t kHardStateSizeMax = 64;  // bytes

  std::vector<LogRecord> records;  // may be empty: then only the hard state has changed
  std::string hard_state;          // empty: unchanged
};

// Asks a log for the last records of consecutive slots. A slot is settled when no further record of
// it follows. The durable part of the log must have the last record of each wanted slot.
struct SettledWanted {
  Position first = 0;
  Position last = 0;
  std::size_t bytes_max = 0;  // of their bodies; one record always fits
  // The slot up to which a batch with this hard state settles all. Any thread may call it.
  Position (*settled_by)(std::string_view hard_state) = nullptr;
};

// The content of a log at the start of a replica.
struct RecoveredLog {
  // In the order of writing. Each batch is there completely or not at all. Live records appear
  // again where the log copied them forward, and truncated records may still be there.
  std::vector<LogRecord> records;
  std::string hard_state;  // the last one; empty: none was ever written
  // Set if records that were durable are damaged. They may belong to any slot up to this one. The
  // hard state is still known. (If it is not, the log does not open.) Every start finds the same
  // damage again until the log is truncated up to this slot.
  std::optional<Position> lost_up_to;
};

}  // namespace rkv
