#pragma once

#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/log_record.h"
#include "base/status.h"
#include "replication/protocol/event.h"
#include "replication/protocol/message.h"

namespace rkv::protocol {

// ---- Effects: the output of a protocol, which the replica executes ----
//
// Persist, then speak: an effect that sends a message or a result names in `after` the sync point
// that must be durable at this replica first; 0: none. The manager holds the effect back until
// then, so no protocol and no option can speak too early.

// Append this batch to the log. The first batch since the start of the process has number 1.
struct Persist {
  LogBatch batch;
};

// Apply a command to the state at this position, which is the last one plus 1.
struct Apply {
  Position position = 0;
  SharedBytes command;      // null: the position is applied, and nothing changes
  ProposalId proposal = 0;  // gets the result; 0: no client waits here for it
};

// Ask the state whether it knows this operation, after every Apply before this effect. The client
// of the operation is not 0. One Checked comes back. If the operation is known and a client waits
// here for the proposal, a Finish without a failure gives that client the result that the state
// holds.
struct Check {
  CallId check = 0;
  OperationId operation;
  ProposalId proposal = 0;  // 0: no client waits here for it
};

// Send a message that needs an answer. One Answer or SendFailed with this call comes back.
struct Send {
  ReplicaId to;
  CallId call = 0;
  MessagePtr message;
  SyncPoint after = 0;
};

// Answer the Request with this call.
struct Respond {
  CallId call = 0;
  MessagePtr message;
  SyncPoint after = 0;
};

// Tell the client how its proposal ended. On success the client gets the result of the proposal's
// Apply. With kPartlyApplied, `missing` are the replicas that may not have applied it.
struct Finish {
  ProposalId proposal = 0;
  Status status;
  std::vector<ReplicaId> missing;
  SyncPoint after = 0;
};

// Read this replica's own state now, and answer the client with it.
struct AllowRead {
  ReadId read = 0;
};

// Tell the client that the read failed, and why.
struct RefuseRead {
  ReadId read = 0;
  Status status;
};

// The log is not needed any more up to this slot, inclusive.
struct TruncateLog {
  Position slot = 0;
};

// Read the last records of these slots from the log on disk, also from its truncated part. One
// LogRead comes back. No other ReadLog may come before that.
struct ReadLog {
  SettledWanted wanted;
};

using Effect = std::variant<Persist, Apply, Check, Send, Respond, Finish, AllowRead, RefuseRead,
                            TruncateLog, ReadLog>;
using Effects = std::vector<Effect>;

}  // namespace rkv::protocol
