#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/log_record.h"
#include "base/time.h"
#include "replication/protocol/message.h"

namespace rkv::protocol {

using ProposalId = std::uint64_t;  // a write that a client asked of this replica; from 1
using ReadId = std::uint64_t;      // a read that a client asked of this replica; from 1
using CallId = std::uint64_t;      // a message, sent or received, that needs an answer; from 1

// The point up to which data must be durable before a message or a result is sent; 0: none. If the
// protocol keeps a log, this is the number of a Persist, counted from 1 since the start of the
// process. If it does not, this is the position of an Apply.
using SyncPoint = std::uint64_t;

// ---- Events: the input of a protocol ----

// A client wants this command (opaque bytes) replicated. Ends with one Finish.
struct Propose {
  ProposalId proposal = 0;
  SharedBytes command;
  // For a protocol that locks keys: the keys that the command reads or writes, and its operation
  // id. The id has client 0 if the client sent none.
  std::vector<std::string> keys = {};
  OperationId operation = {};
};

// A client wants to read. Ends with one AllowRead or RefuseRead. If writes have a total order, one
// Read stands for all reads of a turn, and has no key.
struct Read {
  ReadId read = 0;
  std::string_view key = {};  // valid until the end of the read
};
// For this long after a Read or a Propose, the replica learns of every write without delay.
constexpr Duration kPromptTime = seconds(1);

// The answer to a Check of this replica.
struct Checked {
  CallId check = 0;
  // The state holds the result of that operation, or knows that it is too old or of a future epoch.
  bool is_known = false;
  bool is_full = false;  // not known, and no room to remember it: do not execute it
};

// Another replica sent a message. Must be answered with one Respond.
struct Request {
  ReplicaId from;
  CallId call = 0;
  MessagePtr message;
};

// The answer to a Send of this replica.
struct Answer {
  ReplicaId from;
  CallId call = 0;
  MessagePtr message;
};

// There will be no answer to a Send of this replica. The peer may have acted on the message all the
// same, unless `delivered_possible` is false.
struct SendFailed {
  ReplicaId to;
  CallId call = 0;
  bool delivered_possible = true;
  std::string reason;
};

// Another replica can be reached, or not (with a reason that names it). At the start each is down.
// This is only a hint: a peer that is reported up may be gone already.
struct PeerUp {
  ReplicaId peer;
};
struct PeerDown {
  ReplicaId peer;
  std::string reason;
};
// A peer that is up has been silent for unusually long, or is heard again. PeerUp and PeerDown end
// a suspicion too.
struct PeerSuspected {
  ReplicaId peer;
  bool is_suspected = true;
};

// Another replica has reported whether it has room for writes. At the start none has reported.
struct PeerRoom {
  ReplicaId peer;
  bool has_room = false;
};

// The answer to a ReadLog: records of consecutive slots from the first wanted one on. None: the log
// does not have that one any more.
struct LogRead {
  std::vector<LogRecord> records;
};

// This Persist, and every one before it, would survive a crash now.
struct Persisted {
  SyncPoint sync = 0;
};

// The state on disk includes every position up to this one: the log is not needed for them.
struct StateSaved {
  Position position = 0;
};

// Whether the disks of the log and of the store have room for more than what must be written in any
// case. At the start they have. A protocol without a log hears of the store's disk alone.
struct LogRoom {
  bool has_room = true;
  bool has_room_to_free = true;  // for writes that free space elsewhere: deletes
  // So many commands wait to be applied that the protocol should take no further ones for now.
  bool has_backlog = false;
  bool has_room_to_catch_up = true;  // in the log, for values that are chosen already
  // The disks have room, but has_room is false: the store keeps all keys in memory, which is full.
  bool lacks_memory = false;
  bool operator==(const LogRoom&) const = default;
};

// ---- A change of members, for a protocol that needs every member for each write ----

// Whether this replica begins no writes. Those under way end. New ones wait, or are refused with
// nothing done. At the start writes begin.
struct Pause {
  bool is_paused = false;
};

// A transaction, where its coordinator is known.
struct TransactionNumber {
  Incarnation incarnation = 0;
  std::uint64_t number = 0;
  auto operator<=>(const TransactionNumber&) const = default;
  static void fields(auto& io, auto& it) { io(it.incarnation, it.number); }
};

// The replicas that take part from now on, with this one. Others may have left: what they have
// coordinated and is in doubt here is committed if it is among `committed`, else aborted. May come
// again after a start.
struct SetMembers {
  std::vector<ReplicaId> replicas;
  std::vector<TransactionNumber> committed;
};

using Event = std::variant<Propose, Read, Checked, Request, Answer, SendFailed, PeerUp, PeerDown,
                           PeerSuspected, PeerRoom, LogRead, Persisted, StateSaved, LogRoom, Pause,
                           SetMembers>;

}  // namespace rkv::protocol
