#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "base/ids.h"
#include "base/status.h"
#include "client/core/client_options.h"
#include "client/core/procedures.h"
#include "client/core/target.h"
#include "os/net/event_loop.h"

namespace rkv::client {

class Environment;

// Calls a cluster on an event loop, with many operations under way at once. All functions must be
// called on the loop's thread. Each operation ends in its callback. The callback runs once, by the
// operation's timeout at the latest, and never from within the call that begins the operation.
// Operations that are under way together may be executed in any order.
//
// Servers. An operation goes to the first server, in the order given, that has not failed. It is
// sent to the next one when the server did not execute it (not sent, busy, unavailable, no such
// service) or is silent for its share of the time. Servers that failed come last. When all have
// been tried, the operation starts again with the first, after a pause that grows and is shortened
// at random. A server that failed is probed from time to time, and used again when it answers. With
// ClientOptions::discover, the servers that REPLICAS names are added behind those given. With
// ClientOptions::prefers_leader, writes and linearizable reads of keys go to the leader first.
// Over TCP, a server of another cluster counts as failed (cluster_guard.h).
//
// Patience. A copy stays open until the operation ends, so a late answer counts. While the server
// lives (open_copies.h), a long call gets no further copy. A short one does when its answer is
// late: the server may be cut off from the others, or have a stalled disk. A refusal says nothing
// about the other copies of a write, so the client waits for their answers.
//
// Writes. Each write has an operation id, so that it is applied once even if it is sent several
// times. It is therefore sent until there is an answer or its time is over. Then it ends as
// kUnknown if a copy of it may have been run, else as kUnavailable or kBusy: nothing happened. The
// ids count from the number that SESSION returns, which is asked before the first write. If a write
// is kExpired and another copy of it may have been run, the outcome is unknown. Otherwise the
// client opens a new session and sends the write again with a new id. Under replication forward,
// ids do not protect from duplicates: a write whose server is lost or silent is kUnknown, and over
// UDP it may be applied more than once.
//
// Overload. Retries of writes after kBusy have a budget (retry_budget.h). For some seconds after a
// kBusy, a write that has waited is not sent with less time left than the latest writes took.
//
// Some statuses come from the client itself, without a call: kInvalid for an empty key, kOverLimit
// for a request over a limit, kBusy when too many operations are under way.
class AsyncClient {
 public:
  // `loop` must outlive the client.
  AsyncClient(net::EventLoop& loop, Target target, const ClientOptions& options = {});
  AsyncClient(std::unique_ptr<Environment> environment, Target target,
              const ClientOptions& options);
  // Ends all operations under way before it returns: a write that may have been applied as
  // kUnknown, every other one as kUnavailable. Must not be called from a callback of this client.
  ~AsyncClient();
  AsyncClient(const AsyncClient&) = delete;
  AsyncClient& operator=(const AsyncClient&) = delete;

  // Begins an operation. procedures.h has the requests, and the answer that `done` gets for each.
  template <typename Request>
  void call(Request request, Done<Request> done, const CallOptions& options = {}) {
    Call<Request>::start(*this, std::move(request), std::move(done), options);
  }

  // Gives up the Watch with this tag, if it is under way. Its callback runs later, with
  // kUnavailable.
  void cancel(std::uint64_t tag);
  // Ends all operations under way as the destructor does, but the client stays usable. Their
  // callbacks must begin no operation.
  void abandon_all();

  // The client in the operation ids of its writes.
  std::uint64_t id() const;
  std::size_t operations_under_way() const;
  std::size_t bytes_under_way() const;  // of their keys and values

  // The token of kSequential: the highest slot of any answer so far. It decreases only when Redis
  // has lost writes that this client has seen.
  Position seen() const;
  // Raises seen() to a position from another client, or from an earlier run of the program.
  void saw(Position position);
  // For when another cluster answers. seen() becomes 0, and operations under way do not raise it.
  void forget_seen();

  // For a further client. Its servers are those in use: those given, then those discovered.
  Target target() const;
  const ClientOptions& options() const;

 private:
  template <typename Request>
  friend struct Call;
  // `refused`: why the operation may not be sent, if it may not.
  void start(std::unique_ptr<Operation> operation, const Status& refused);

  class State;
  std::unique_ptr<State> state_;
};

}  // namespace rkv::client
