#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/log_record.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/value.h"

namespace rkv::paxos {

// ---- Data on disk ----

// The hard state of a replica. Every batch of the log has it.
struct HardState {
  Ballot promised;
  // For the slots above `truncated`, up to `chosen`, the last record of each slot in the log has
  // the chosen value. The state has everything up to `truncated`; for those slots the log may hold
  // votes for values that lost.
  Slot chosen = 0;
  Slot truncated = 0;
  // The log was damaged, and votes up to this slot may be missing from it. 0: nothing is missing,
  // or the values chosen there have been learned again.
  Slot suspect = 0;
  static void fields(auto& io, auto& it) { io(it.promised, it.chosen, it.truncated, it.suspect); }
};
std::string encode_hard_state(const HardState& hard_state);
// Nothing if the bytes are not a hard state.
std::optional<HardState> decode_hard_state(std::string_view bytes);

// The record of a slot: a vote for a value, or a chosen value that another replica sent.
struct SlotRecord {
  enum class Type : std::uint32_t { kAccepted = 1, kChosen = 2 };
  Type type = Type::kAccepted;
  Slot slot = 0;
  Ballot ballot;  // of kAccepted
  Value value;
};
LogRecord encode_record(const SlotRecord& record);
// Nothing if it is not a record of a slot.
std::optional<SlotRecord> decode_record(const LogRecord& record);

}  // namespace rkv::paxos
