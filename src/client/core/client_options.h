#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.h"
#include "model/kv/read_options.h"

namespace rkv::client {

class CallRecorder;
struct KnownCluster;
class TryLog;

// kSequential: the read sees every write that this client has seen so far, in any answer of any
// server.
using kv::Consistency;

// Options of one operation. Options that do not apply to it are ignored.
struct CallOptions {
  // For the whole operation, with all servers and retries. 0: the timeout of the client.
  Duration timeout{};
  Consistency consistency = Consistency::kLinearizable;  // of reads
  // kEventual: the read sees every write that was acknowledged at least this long ago. 0: no bound.
  // Rounded up to whole ms.
  Duration max_staleness{};
  // get: return the revisions too. Transactions and ranges always return them.
  bool wants_revisions = false;
  // get, transactions and ranges: return the leases of the entries too. get then returns revisions.
  bool wants_leases = false;
  // Over TCP, set Outcome::cluster. That takes one STATUS on each new connection.
  bool wants_cluster = false;
  // Ranges at a revision: an admin also reads behind a compaction.
  bool reads_compacted = false;
  // A server that is silent or late for this long is not the only one asked any more. Less if the
  // other servers would not get their share of the timeout.
  Duration patience = seconds(2);
};

// How a client works. Where it connects to, and how, is its Target.
struct ClientOptions {
  Duration timeout = seconds(10);  // for operations without a timeout of their own
  // Retry an operation until its time is over. If false, an operation that cannot have been applied
  // ends when each server has refused it once, so that a server that is down is reported at once.
  bool retry_until_deadline = true;
  // Learn the other replicas from the servers that answer, and use them too. The client then goes
  // on even if every replica that it began with is replaced while it is used.
  bool discover = true;
  // Find out who leads, and send writes and linearizable reads there (leader_finder.h).
  bool prefers_leader = false;
  // Use version 2 of KV_PROG, and so kLargeBounds, with each server that has it. If false, the
  // client neither sends nor gets anything over kPlainBounds.
  bool is_large = true;
  std::size_t operations_max = 16'384;       // under way at once; one more is kBusy
  std::size_t bytes_max = 64 * 1024 * 1024;  // of their keys and values together; the same
  // Gets a line for every operation; not owned. Null: nothing is recorded.
  CallRecorder* recorder = nullptr;
  std::uint64_t process = 0;  // number of this client in the recording
  // For clients that must mean the same cluster; not owned. Null: the client has its own.
  KnownCluster* known = nullptr;
  // Gets each call to a server while it is on; not owned. It must be off when the client ends.
  TryLog* tries = nullptr;
};

}  // namespace rkv::client
