#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/recent.h"
#include "base/time.h"
#include "client/core/client_options.h"
#include "client/core/members.h"
#include "client/core/range_query.h"
#include "client/core/results.h"
#include "model/cluster/trace_step.h"
#include "model/kv/purge.h"
#include "model/kv/read_options.h"

namespace rkv::rpc {
class CallChannel;
struct CallOutcome;
}  // namespace rkv::rpc

namespace rkv::client {

// The procedures of kv.x as requests for call() of Client and AsyncClient. kv.x has their rules.
// Each names the type of its answer, and has one Description (description.h).

// ---- keys: key_procedures.cc --------------------------------------------------------------------

struct Put {
  using Answer = WriteOutcome;
  std::string key;
  std::string value;
};

// kNotFound: there was nothing to remove.
struct Del {
  using Answer = WriteOutcome;
  std::string key;
};

struct Get {
  using Answer = ReadOutcome;
  std::string key;
};

struct Transact {
  using Answer = TransactOutcome;
  Transaction transaction;
};

// One page of a range. Listing reads all pages.
struct ReadPage {
  using Answer = PageOutcome;
  RangeQuery query;
};

// ---- watches and leases, which need paxos: coordination_procedures.cc ---------------------------

// One long poll. Its timeout begins after `wait`. kRevisionGone: no server that answers has the
// history. Watcher makes a stream of these calls.
struct Watch {
  using Answer = EventsOutcome;
  EventQuery query;
  Duration wait = {};
  std::uint64_t tag = 0;  // not 0: for AsyncClient::cancel(); no other watch under way has it
};

// Ends a WATCH on the same connection. Programs use AsyncClient::cancel() instead.
struct Cancel {
  using Answer = NumberOutcome;
  std::uint32_t xid = 0;
};

// The number of the answer is the id of the lease.
struct Grant {
  using Answer = NumberOutcome;
  Duration ttl;
  LeaseId id = 0;  // 0: the cluster chooses it
};

struct Renew {
  using Answer = RenewOutcome;
  std::vector<LeaseId> ids;
};

// The number of the answer is that of the removed keys. kNotFound: there is no such lease.
struct Revoke {
  using Answer = NumberOutcome;
  LeaseId id = 0;
};

// One page.
struct ReadLeases {
  using Answer = LeasesOutcome;
  LeaseQuery query;
};

struct Compact {
  using Answer = NumberOutcome;
  Position revision = 0;
};

// The size of the data and its limit. Only replication paxos has a limit.
struct Limit {
  using Answer = SizeOutcome;
  std::optional<std::uint64_t> bytes = {};  // sets the limit first; 0: none
};

// ---- the history at one replica, which needs paxos: history_procedures.cc -----------------------

// The client tries each of its servers once for that replica.
struct AtReplica {
  ReplicaId id;             // 0: any
  std::string server = {};  // where it has answered before; may be empty
};

struct AskTimes {
  using Answer = TimesOutcome;
  AtReplica replica;
  kv::TimeQuery query;
  bool wants_room = false;  // see kv::TimePage::room_bytes
};

// Begins a purge, or asks whether it is done.
struct Purge {
  using Answer = PurgeOutcome;
  AtReplica replica;
  kv::Purge purge;
};

// ---- the cluster, as the first server that answers knows it: cluster_procedures.cc --------------

struct AskReplicas {
  using Answer = Result<ReplicaList>;
};

struct AskStatus {
  using Answer = Result<ReplicaStatus>;
  bool state_hash = false;  // also hash the whole state, which reads every key and value there
};

// It names no cluster under redis.
struct AskLineage {
  using Answer = Result<Lineage>;
};

// Has a server try a read, or a write that changes no key.
struct TryHealth {
  using Answer = Result<HealthTrial>;
  bool writes = false;
};

// What a server has seen lately. With a port, the caller instead names itself as a gateway.
struct AskRecent {
  using Answer = Result<Recent>;
  std::string gateway_host = {};  // empty: the address that the call comes from
  std::uint16_t gateway_port = 0;
};

// Tells a server the news, if any, and reads its notes.
struct ShareNotes {
  using Answer = Result<Notes>;
  enum class News { kNone, kBackup, kGatewayFails };  // as kv_news
  News news = News::kNone;
  AskRecent gateway = {};  // that fails
};

// Begins the trace of the connection, or reads its next steps.
struct Trace {
  using Answer = Result<TracePage>;
  Duration duration;
  std::uint64_t client = 0;  // Client::id() of the client to follow; 0: all
  bool with_heartbeats = false;
  // Not empty: only tells this server that the reads of this connection are those of `client`.
  std::string reader_at = {};
};

// Who this client is to the server, and what it may do there.
struct Whoami {
  using Answer = Result<Identity>;
};

struct AskMembers {
  using Answer = Result<Members>;
};

// Success: the change is in force. It is sent until there is an answer other than kUnavailable or
// kBusy, or until too little time is left for another attempt. A change may be repeated: if it is
// in force already, it succeeds.
struct ChangeMembers {
  using Answer = Result<ChangedMembers>;
  MemberChange change;
};

// A client asks this by itself, before its first write.
struct OpenSession {
  using Answer = Result<Session>;
};

// ---- what follows from a description ------------------------------------------------------------

class AsyncClient;
class Operation;

template <typename Request>
using Done = std::move_only_function<void(typename Request::Answer)>;

// What one copy of a call has besides its request. A procedure uses the fields that it needs.
struct Copy {
  OperationId id = {};        // of a write
  kv::ReadOptions read = {};  // a write uses `seen` alone, and only if Session::may_lose_writes
  bool wants_revisions = false;
  bool wants_leases = false;
  Duration wait = {};     // the rest of the time for which the server may hold it back
  bool is_large = false;  // it is a call of version 2
  bool reads_compacted = false;
};

// An answer names the server that sent it. Its reason is always one line of text, even if the
// server sent something else.
template <typename Request>
struct Call {
  using Answer = typename Request::Answer;
  // If there is no answer, `answer` has the status that failure_of() makes of `outcome`.
  using Ended = std::function<void(const rpc::CallOutcome& outcome, Answer answer)>;

  // For AsyncClient::call().
  static void start(AsyncClient& client, Request request, Done<Request> done,
                    const CallOptions& options);
  // An operation that owns the request until it has ended.
  static std::unique_ptr<Operation> make(Request request, Done<Request> done,
                                         const CallOptions& options);
  // Sends one copy to one server, without retries. The request must be within the limits of kv.x.
  // `ended` runs as CallChannel::call() describes.
  static void send(rpc::CallChannel& channel, const Request& request, const Copy& copy,
                   TimePoint until, Ended ended);
  // The answer in the bytes of a reply; nothing if they do not decode.
  static std::optional<Answer> decode(std::string_view results, const std::string& server);
};

// As Call<AskStatus>::send(), and sets ReplicaStatus::lineage if the server has one. The two calls
// share a round trip.
void ask_status_and_lineage(rpc::CallChannel& channel, const AskStatus& request, TimePoint until,
                            Call<AskStatus>::Ended ended);

}  // namespace rkv::client
