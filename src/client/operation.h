#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "client/client_options.h"
#include "client/client_wire.h"
#include "client/history_recorder.h"
#include "client/outcome.h"
#include "client/server_pool.h"
#include "net/event_loop.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// One operation of an AsyncClient: the request, the latest answer, and its progress. Each copy of
// it that is sent is a separate call; no two copies are under way at once.
class Operation {
 public:
  // Why a copy did not end the operation.
  struct Reason {
    ServerPool::Index server = 0;
    std::string text;
    bool was_answered = false;
    bool is_of_tls = false;  // one side has refused the other's TLS, or the lack of it
  };
  // The answer to a copy.
  struct Answer {
    Status status;
    Position position = 0;
  };
  // `answer` is set if the outcome is kAnswered.
  using CopyDone = std::function<void(const rpc::CallOutcome& outcome, const Answer& answer)>;
  // The server whose answer ends the operation; both fields are empty if there was no answer.
  struct Answerer {
    std::string server;
    ReplicaId replica;
  };

  Operation(Effect what, std::size_t bytes, const CallOptions& how)
      : effect(what), size(bytes), options(how) {}
  virtual ~Operation() = default;
  Operation(const Operation&) = delete;
  Operation& operator=(const Operation&) = delete;

  // Sends a copy. Writes use `id`. `seen` is 0 if the call does not need it. Keeps the answer.
  virtual void send(rpc::CallChannel& channel, const OperationId& id, Position seen,
                    TimePoint until, CopyDone done) = 0;
  // Runs the callback with `status`. If `answerer` is not empty, the callback also gets the latest
  // answer.
  virtual void end(const Status& status, const Answerer& answerer) = 0;
  // Records how it ended, before end().
  virtual void record(HistoryRecorder&, const HistoryRecorder::Call&) const {}
  // True if a copy without an answer makes the outcome unknown.
  virtual bool can_end_in_doubt() const { return effect == Effect::kWrites; }

  // True if it can be sent without the extension that asks for leases. Release 0.1.0 does not know
  // that, and has no leases.
  virtual bool can_forgo_leases() const { return false; }

  // True if any other replica would have to ask the leader.
  bool wants_leader() const {
    return effect == Effect::kWrites ||
           (reads_keys && options.consistency == Consistency::kLinearizable);
  }

  // True if trying again is of no use: the reason of every server is TLS.
  bool is_refused_by_tls() const {
    return !reasons.empty() && std::ranges::all_of(reasons, &Reason::is_of_tls);
  }

  const Effect effect;
  const std::size_t size;  // bytes of keys and values
  const CallOptions options;

  // State that the AsyncClient keeps for it.
  TimePoint begun;
  TimePoint deadline;
  net::EventLoop::TimerId timer = 0;     // while it waits for anything but an answer
  std::uint64_t sequence = 0;            // of its operation id; 0: it has none
  std::uint64_t session = 0;             // number of the session that the sequence belongs to
  bool may_have_run = false;             // a copy of a write that ended without a clear answer
  bool is_counted = false;               // a program began it, not the client itself
  bool is_slow = false;                  // takes long even if nothing is wrong
  bool is_at_leader = false;             // its copy under way, for the LeaderFinder
  bool was_busy = false;                 // the latest failure was kBusy
  int busy_in_a_row = 0;                 // at the same server
  int pauses = 0;                        // number of pauses so far before it was sent again
  int rounds = 0;                        // number of times that all servers have been tried
  Answerer answerer;                     // server of the latest answer
  std::vector<ServerPool::Index> tried;  // in this round
  std::string first_server;              // the server to try first; empty: any
  bool is_of_first_server = false;       // no other server can execute it, even if that one is busy
  bool is_for_older_server = false;      // the next copy forgoes leases
  bool needs_features = false;           // release 0.1.0 cannot execute it
  bool reads_keys = false;               // a get or a transaction, which the leader answers fastest
  Duration wait;                         // for which a server may hold it back on purpose
  // Set if it reads the history, of which each server has another amount.
  bool reads_history = false;
  Status gone;                   // a server has not kept that history
  bool was_unavailable = false;  // in this round, a server that may have kept it could not serve
  // The latest reason of each server why the operation did not end there.
  std::vector<Reason> reasons;

 protected:
  bool asks_for_leases() const { return options.wants_leases && !is_for_older_server; }
  ReadOptions read_options(Position seen) const {
    return {options.consistency, seen, options.max_staleness};
  }
};

}  // namespace rkv::client
