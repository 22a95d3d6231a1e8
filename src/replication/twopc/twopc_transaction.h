#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "replication/protocol/event.h"

namespace rkv::twopc {

// Identifies one attempt to make a write happen at every replica. Never used twice: no incarnation
// of a coordinator comes twice, and within one the number grows.
struct TxnId {
  ReplicaId coordinator;
  Incarnation incarnation = 0;  // of the coordinator, when it began the transaction
  std::uint64_t number = 0;
  auto operator<=>(const TxnId&) const = default;
  static void fields(auto& io, auto& it) { io(it.coordinator, it.incarnation, it.number); }
};

// A position among the transactions of one coordinator, in the order in which it began them.
struct TxnMark {
  Incarnation incarnation = 0;
  std::uint64_t number = 0;
  auto operator<=>(const TxnMark&) const = default;
  static void fields(auto& io, auto& it) { io(it.incarnation, it.number); }
};

// The age of a write: a lower timestamp is older. A retry is a new transaction with the old
// timestamp. So in the end a write is older than all that it conflicts with.
struct Timestamp {
  std::uint64_t clock = 0;  // Lamport clock
  ReplicaId replica;
  auto operator<=>(const Timestamp&) const = default;
  static void fields(auto& io, auto& it) { io(it.clock, it.replica); }
};

// The replica whose client waits for a write, and the number of the write there.
struct Origin {
  ReplicaId replica;
  Incarnation incarnation = 0;
  protocol::ProposalId proposal = 0;
  bool operator==(const Origin&) const = default;
  static void fields(auto& io, auto& it) { io(it.replica, it.incarnation, it.proposal); }
};

// A write that happens at every replica or at none.
struct Txn {
  TxnId id;
  Timestamp timestamp;
  Origin origin;
  OperationId operation;
  std::vector<std::string> keys;  // the keys that it locks; at least one, each once
  SharedBytes command;            // opaque here
  static void fields(auto& io, auto& it) {
    io(it.id, it.timestamp, it.origin, it.operation, xdr::list(it.keys, kTxnKeysMax, kKeySizeMax),
       xdr::bytes(it.command, kCommandSizeMax));
  }
};
using TxnPtr = std::shared_ptr<const Txn>;

// The outcome of a transaction.
enum class Decision : std::uint32_t { kCommit = 1, kAbort = 2 };
constexpr Decision last_of(Decision /*any*/) { return Decision::kAbort; }

}  // namespace rkv::twopc
