#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "base/time.h"
#include "model/cluster/lineage.h"
#include "model/kv/entry.h"
#include "model/kv/event.h"
#include "model/kv/lease.h"
#include "model/kv/revision_times.h"
#include "model/kv/state_hash.h"
#include "model/kv/transaction.h"

namespace rkv::client {

// In an Entry, `created` and `modified` are the slots of writes under replication paxos. Under the
// other protocols they are numbers of the answering replica's own, which mean nothing at other
// replicas.
using kv::Compare;
using kv::Entry;
using kv::Event;
using kv::EventQuery;
using kv::LeaseId;
using kv::LeaseQuery;
using kv::StateHash;
using kv::Step;
using kv::StepResult;
using kv::Transaction;

// The fields that every outcome has. kv.x says what each status promises. A reason names the server
// that it comes from, and the replica if that is another one. The reason of a write also says
// whether nothing happened or the outcome is unknown.
struct Outcome {
  Status status;
  std::string server;  // "host:port" of the server that answered; empty if there is no answer
  ReplicaId replica;   // id of the replica that answered; 0: not known
  // On success: under paxos the slot of the write, or the slot up to which the read state had
  // everything applied; under the other protocols a count of the replica that answered. Also set if
  // a get or del found no key.
  Position position = 0;
  // With CallOptions::wants_cluster: the cluster of this answer. All 0: not known. A success or
  // kRevisionGone of a watch always has it.
  ClusterId cluster = {};

  // Whether the answer is known to be of another cluster than this one, which may be all 0.
  bool is_of_other_cluster(const ClusterId& known) const {
    return known != ClusterId() && cluster != ClusterId() && cluster != known;
  }
  // Whether the operation happened. Outcomes of reads define their own.
  Certainty certainty() const { return certainty_of(status.code()); }
};

// The certainty of a read: without an answer nothing has happened.
inline Certainty certainty_of_read(const Status& status) {
  return status.ok() ? Certainty::kDone : Certainty::kNothingHappened;
}

// The outcome of a put, del, incr or append.
struct WriteOutcome : Outcome {
  std::uint64_t key_version = 0;   // on success: of the key after a put, or before a del
  std::vector<ReplicaId> missing;  // kPartlyApplied: the replicas that may not have it
  // Whether the condition held, if there was one. If not, the status is success and nothing was
  // changed.
  bool condition_held = true;
  // The previous entry, if it was wanted. If the condition did not hold: the present entry, with
  // its value only if that was wanted.
  std::optional<Entry> previous;
  std::int64_t number = 0;  // incr: the new number
  std::uint64_t size = 0;   // append: bytes of the new value
};

// The outcome of a get.
struct ReadOutcome : Outcome {
  Entry entry;  // `created` and `modified` are 0 unless CallOptions::wants_revisions

  Certainty certainty() const { return certainty_of_read(status); }
};

// The outcome of a get of several keys.
struct ReadManyOutcome : Outcome {
  std::vector<std::optional<Entry>> entries;  // in the order of the keys; on success only
  bool at_once = true;  // false: the keys did not fit into one transaction, so the entries are of
                        // several moments; `position` is that of the last one

  Certainty certainty() const { return certainty_of_read(status); }
};

// The outcome of a transaction.
struct TransactOutcome : Outcome {
  bool succeeded = false;           // every compare held: the results are those of `then`
  std::vector<StepResult> results;  // one for each step of that branch
  bool reads_only = false;          // then nothing can have happened without an answer

  Certainty certainty() const {
    return reads_only ? certainty_of_read(status) : Outcome::certainty();
  }
};

// The outcome of the removal of a range. Also kUnknown if some keys were removed before a failure.
struct RemoveRangeOutcome : Outcome {
  std::uint64_t removed = 0;    // number of removed keys, also after a failure
  bool at_once = true;          // false: it took several transactions
  Position first_position = 0;  // of the first one; 0: none is known to have succeeded
};

struct RangeEntry {
  std::string key;
  Entry entry;
  bool operator==(const RangeEntry&) const = default;
  // Encoded as kv_range_entry in kv.x.
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.key, kLargeBounds.key_size), it.entry);
  }
};

// One page of a range. `position` is the revision that it shows.
struct PageOutcome : Outcome {
  std::vector<RangeEntry> entries;
  std::uint64_t count = 0;         // of the keys that this page covers
  std::string next;                // for RangeQuery::token; empty: this is the last page
  Position present = 0;            // with RangeQuery::revision: the present one at that server
  bool is_gone_elsewhere = false;  // a server that was asked before lacks the revision
  std::uint64_t bytes = 0;  // of the keys and values of RangeQuery::counts_all(); 0: not known

  Certainty certainty() const { return certainty_of_read(status); }
};

// One answer of WATCH; kv_watch_ok in kv.x.
struct EventsOutcome : Outcome {
  std::vector<Event> events;
  Position next = 0;
  std::uint32_t next_skip = 0;
  Position oldest = 0;  // kRevisionGone: where the history of the last server asked begins
};

// The outcome of a grant, a revoke or a compaction; kv_number_ok in kv.x.
struct NumberOutcome : Outcome {
  std::uint64_t number = 0;
  // A copy of the call got no clear answer. A compaction may then have met its own effect.
  bool may_have_run_before = false;
};

struct TimesOutcome : Outcome {
  kv::TimePage page;
};

struct PurgeOutcome : Outcome {
  bool is_done = false;
  Position revision = 0;  // for the next call
};

struct SizeOutcome : Outcome {
  std::uint64_t bytes = 0;        // of the data
  std::uint64_t limit_bytes = 0;  // 0: none
};

struct RenewOutcome : Outcome {
  std::vector<Duration> ttls;  // on success: for each lease; 0: there is no such lease
};

struct LeasesOutcome : Outcome {
  kv::LeasePage page;
};

// The answer to SESSION.
struct Session {
  std::uint64_t first_sequence = 0;
  bool ids_protect = false;      // a write that is sent twice is applied once
  bool has_total_order = false;  // positions are slots, the same at all replicas
  bool may_lose_writes = false;  // replication redis: every call says what the client has seen
};

// The answer to REPLICAS.
struct ReplicaList {
  ReplicaId self;  // the replica that answered
  std::vector<ReplicaAddress> replicas;
  std::string server;
};

// Another replica as seen by the replica that answers STATUS.
struct PeerStatus {
  ReplicaId id;
  bool up = false;
  std::string reason;  // when it is down
  Duration since;      // how long it has been up, or down
};

// The number of a Paxos proposal. Round 0: there is none.
struct PaxosBallot {
  std::uint64_t round = 0;
  ReplicaId replica;
};

// The protocol status of a replica under replication paxos; see kv_paxos_status in kv.x.
struct PaxosStatus {
  PaxosBallot ballot;  // of the leader: this replica, or the one that it follows
  PaxosBallot promised;
  Position chosen = 0;
  Position synced = 0;  // the highest slot in its log on disk
  Position cut = 0;     // slots up to this one are truncated from its log: only its state has them
  Duration lease;       // of a leader: for this long it may read without asking others
  std::uint64_t elections = 0;
  Duration election_age;  // time since it first heard of the last leader; meaningless if there was
                          // none
  std::uint64_t log_bytes = 0;
};

// A transaction whose outcome a replica does not know; see kv_txn_in_doubt in kv.x.
struct InDoubt {
  ReplicaId coordinator;
  Incarnation incarnation = 0;  // of the coordinator, when it began the transaction
  std::uint64_t number = 0;
  std::string key;  // any bytes
  Duration since;   // how long it has been in doubt
};

// The protocol status of a replica under replication 2pc; see kv_twopc_status in kv.x.
struct TwoPcStatus {
  ReplicaId coordinator;  // the replica that coordinates all writes; 0: each replica coordinates
                          // those that it is asked for
  std::uint64_t waiting = 0;
  std::uint64_t voting = 0;
  std::uint64_t unfinished = 0;
  std::uint64_t prepared = 0;
  std::uint64_t in_doubt_count = 0;
  std::vector<InDoubt> in_doubt;  // the oldest ones, oldest first
  std::uint64_t conflicts = 0;
  std::uint64_t aborted = 0;
  std::uint64_t log_bytes = 0;
};

// The answer to STATUS; see kv_status_ok in kv.x.
struct ReplicaStatus {
  ClusterId cluster;
  ReplicaId replica;
  Incarnation incarnation = 0;
  std::string replication;
  std::string role;
  ReplicaId leader;  // 0: there is none, or none is needed
  Position applied = 0;
  Position durable = 0;              // writes in the state on disk
  std::optional<PaxosStatus> paxos;  // of replication paxos
  std::optional<TwoPcStatus> twopc;  // of replication 2pc
  std::string problem;               // a problem that needs an operator, or empty
  Cause problem_cause = Cause::kOther;
  std::uint64_t keys = 0;
  std::string software;
  Duration uptime;
  std::vector<PeerStatus> peers;
  std::vector<std::pair<std::string, std::uint64_t>> counters;
  std::optional<StateHash> state_hash;  // if it was asked for
  std::optional<Lineage> lineage;       // only from ask_status_and_lineage()
  std::string server;                   // that has answered
  std::uint64_t answered_s = 0;         // when, by the clock of this host
};

// A trial of HEALTH that has not failed.
struct HealthTrial {
  bool only_removes = false;  // see kv_health_ok in kv.x
  std::string server = {};    // that has answered
};

// A client as a server sees it; kv_whoami_ok in kv.x.
struct Identity {
  struct Grant {
    std::string prefix;
    bool may_read = false;
    bool may_write = false;
  };
  std::string server;  // that has answered
  std::string address;
  bool uses_tls = false;
  bool has_certificate = false;
  std::vector<std::string> names = {};
  bool is_replica = false;
  bool has_rules = false;
  bool is_admin = true;
  std::vector<Grant> grants = {};
  bool has_more_grants = false;
};

}  // namespace rkv::client
