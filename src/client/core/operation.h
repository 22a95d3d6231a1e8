#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/env/timers.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/call_recorder.h"
#include "client/core/client_options.h"
#include "client/core/outcome.h"
#include "client/core/procedures.h"
#include "client/core/server_pool.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// How an operation is sent. The description of its procedure derives this from the request.
struct Traits {
  Effect effect = Effect::kReads;
  std::size_t size = 0;        // bytes of keys and values
  bool is_slow = false;        // it takes long even if nothing is wrong
  bool reads_keys = false;     // a get or a transaction, which the leader answers fastest
  bool reads_history = false;  // of which each server has another amount
  bool is_recorded = true;     // the format of a recording has neither leases nor past revisions
  // It changes something, but a second copy succeeds and changes nothing. So it is sent as a read
  // is, without an operation id. Without a clear answer its outcome is unknown.
  bool is_repeatable_change = false;
  Duration wait = {};               // for which a server may hold it back on purpose
  std::uint64_t tag = 0;            // not 0: it can be canceled
  bool is_of_first_server = false;  // no other server can execute it, even if that one is busy
  std::string first_server = {};    // the server to try first; empty: any
  bool is_for_one_replica = false;  // the others answer kNotFound
};

// One operation of an AsyncClient: the request, the latest answer, and its progress. Each copy of
// it that is sent is a separate call. A server has one of them at most.
class Operation : public Traits {
 public:
  // Why a copy did not end the operation.
  struct Reason {
    ServerPool::Index server = 0;
    std::string text;
    bool was_answered = false;
    bool is_of_tls = false;  // one side has refused the other's TLS, or the lack of it
    Cause cause = Cause::kOther;
    bool lacks_call = false;  // the server runs an older release
  };
  // The answer to a copy.
  struct Answer {
    Status status;
    Position position = 0;
    bool has_failed_condition = false;  // of a transaction
  };
  // A copy from the choice of its server on. Its callbacks share it.
  struct OpenCopy {
    Operation* operation = nullptr;  // valid while it is open, and in the callback that closes it
    ServerPool::Index server = 0;
    TimePoint opened_at;
    Duration patience;
    // See OpenCopies.
    TimePoint late_at;
    TimePoint first_look_at = kNever;
    bool is_late = false;
    bool is_silent = false;

    bool is_open = true;
    bool is_at_leader = false;  // for the LeaderFinder
    bool is_sent = false;       // a channel has it; else it waits for the ClusterGuard
    std::uint32_t xid = 0;
    OperationId id = {};    // of a write
    Position seen = 0;      // 0: the call does not need it
    bool is_large = false;  // it is a call of version 2
    Duration held = {};     // see Try; only while tries are logged
  };
  using Looks = std::multimap<TimePoint, Operation*>;
  // `answer` is set if the outcome is kAnswered.
  using CopyDone = std::function<void(const rpc::CallOutcome& outcome, const Answer& answer)>;
  // The server whose answer ends the operation; all fields are empty if there was no answer.
  struct Answerer {
    std::string server;
    ReplicaId replica;
    ClusterId cluster = {};
  };

  Operation(Traits traits, const CallOptions& how) : Traits(std::move(traits)), options(how) {}
  virtual ~Operation() = default;
  Operation(const Operation&) = delete;
  Operation& operator=(const Operation&) = delete;

  // Sends a copy. If that is still open when it ends, keeps the answer and runs `done`.
  virtual void send(rpc::CallChannel& channel, std::shared_ptr<OpenCopy> copy, CopyDone done) = 0;
  // Runs the callback with `status`. If `answerer` is not empty, the callback also gets the latest
  // answer.
  virtual void end(const Status& status, const Answerer& answerer) = 0;
  // Records how it ended, before end().
  virtual void record(CallRecorder&, const CallRecorder::Call&) const {}

  // True if a copy without an answer makes the outcome unknown.
  bool can_end_in_doubt() const { return effect == Effect::kWrites || is_repeatable_change; }

  bool has_sent_copy() const { return std::ranges::any_of(copies, &OpenCopy::is_sent); }
  // True if a second copy costs little, and another server can answer it.
  bool is_short() const { return size <= kShortCallSizeMax && !is_slow && !is_of_first_server; }

  // True if any other replica would have to ask the leader.
  bool wants_leader() const {
    return effect == Effect::kWrites ||
           (reads_keys && options.consistency == Consistency::kLinearizable);
  }

  // True if trying again is of no use: the reason of every server is TLS.
  bool is_refused_by_tls() const {
    return !reasons.empty() && std::ranges::all_of(reasons, &Reason::is_of_tls);
  }

  // The same if every server is too old.
  bool is_too_new() const {
    return !reasons.empty() && std::ranges::all_of(reasons, &Reason::lacks_call);
  }

  const CallOptions options;
  std::uint32_t procedure_number = 0;  // in kv.x

  // State that the AsyncClient keeps for it.
  TimePoint begun;
  TimePoint deadline;
  env::Timers::Id timer = 0;             // while it waits for anything but an answer
  std::uint64_t sequence = 0;            // of its operation id; 0: it has none
  std::uint64_t session = 0;             // number of the session that the sequence belongs to
  bool may_have_run = false;             // a copy of a write that ended without a clear answer
  bool is_counted = false;               // a program began it, not the client itself
  bool was_busy = false;                 // the latest failure was kBusy
  int busy_in_a_row = 0;                 // at the same server
  int missed_connections = 0;            // copies that were not sent because a connection had ended
  int pauses = 0;                        // number of pauses so far before it was sent again
  int rounds = 0;                        // number of times that all servers have been tried
  Answerer answerer;                     // server of the latest answer
  std::vector<ServerPool::Index> tried;  // in this round
  std::vector<std::shared_ptr<OpenCopy>> copies;  // the oldest first; their servers are in `tried`
  Looks::iterator look;                           // valid while there are any
  std::uint64_t answers = 0;                      // so far
  Status refusal;  // that ends it, unless an open copy brings a result
  bool is_canceled = false;
  Status gone;                   // a server has not kept the history that it reads
  Answerer gone_at;              // that server
  bool was_unavailable = false;  // in this round, a server that may have kept it could not serve
  // The latest reason of each server why the operation did not end there.
  std::vector<Reason> reasons;

 protected:
  Copy arguments_of(const OpenCopy& copy) const {
    return {copy.id,
            {options.consistency, copy.seen, options.max_staleness},
            options.wants_revisions || options.wants_leases,
            options.wants_leases,
            std::max(begun + wait - copy.opened_at, Duration()),
            copy.is_large,
            options.reads_compacted};
  }
};

}  // namespace rkv::client
