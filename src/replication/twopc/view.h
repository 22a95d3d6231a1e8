#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "replication/twopc/twopc_transaction.h"

namespace rkv::twopc {

// The status of a replica's transactions.
struct View {
  // A transaction that this replica has voted for, and whose outcome it should know by now but does
  // not: the coordinator is down or silent. Its keys stay locked until another replica reports the
  // outcome.
  struct InDoubt {
    TxnId id;
    std::string key;  // the first one that it locks
    TimePoint since;  // when this replica voted, or started
  };

  ReplicaId coordinator;             // of all writes; empty: the replica that was asked
  std::uint64_t waiting = 0;         // writes of clients that wait for a lock here, or for a retry
  std::uint64_t voting = 0;          // writes sent to the others and not decided
  std::uint64_t unacknowledged = 0;  // committed, and not acknowledged by every replica
  std::uint64_t prepared = 0;  // transactions of others that hold locks here, or wait for them
  std::uint64_t in_doubt_count = 0;
  std::vector<InDoubt> in_doubt;  // the first kInDoubtShownMax of them, oldest first
  std::uint64_t conflicts = 0;    // attempts given up for an older write, since the start
  std::uint64_t aborted = 0;      // writes aborted because a member did not vote, since the start
};
constexpr std::size_t kInDoubtShownMax = 16;

}  // namespace rkv::twopc
