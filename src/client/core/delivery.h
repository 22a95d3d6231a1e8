#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>

#include "base/env/timers.h"
#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/client_options.h"
#include "client/core/environment.h"
#include "client/core/leader_finder.h"
#include "client/core/open_copies.h"
#include "client/core/operation.h"
#include "client/core/retry_budget.h"
#include "client/core/server_pool.h"
#include "client/core/target.h"
#include "client/core/try_log.h"
#include "client/core/write_ids.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// Sends operations to the servers of an AsyncClient. Each operation is sent to one server after the
// other, with pauses, until it has an answer or its time is over. async_client.h has the rules. For
// the loop's thread.
class Delivery {
 public:
  // Learns how each operation ends. All functions may destroy the operation.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void ended(Operation& operation, const Status& status) = 0;
    // It has no clear answer and is not sent any more. Its reasons say why.
    virtual void gave_up(Operation& operation) = 0;
    // The id of this write has expired, and no copy of the write was run. It needs a new id.
    virtual void expired(Operation& write) = 0;
  };

  // `ids` has the id of each write that is sent.
  Delivery(Environment& environment, Target target, const ClientOptions& options,
           const WriteIds& ids, Listener& listener);
  Delivery(const Delivery&) = delete;
  Delivery& operator=(const Delivery&) = delete;

  // The operation may end before this returns.
  void send(Operation& operation);
  // The operation is sent no more, and its server is told. It ends later, as kUnavailable.
  void cancel(Operation& operation);
  // The operation ends now: as kUnknown if it may have changed something, else as kUnavailable.
  void abandon(Operation& operation);
  // Gives up every operation that awaits an answer. Must be called before the destructor if there
  // are any. Nothing may be sent afterwards.
  void close();

  // Names each server at which the operation has an open copy, and what it waits for there. Empty
  // if it waits for the answer of the only server.
  std::string describe_open(const Operation& operation);

  // The highest position of any answer so far, which sequential reads are sent with. After Redis
  // has lost it, the position that the refusal names.
  Position seen() const { return seen_; }
  void saw(Position position) {
    if (position > seen_) seen_ = position;
  }
  void forget_seen() {
    seen_ = 0;
    forgot_at_ = timers_.now();
  }
  // With the servers that were learnt.
  Target target() const { return pool_ ? target_.with_servers(pool_->servers()) : target_; }
  // See ServerPool.
  Duration jittered(Duration duration) { return pool_->jittered(duration); }

 private:
  using OpenCopy = Operation::OpenCopy;
  using SharedCopy = std::shared_ptr<OpenCopy>;

  static std::size_t budget_index(const Operation& write) { return write.is_short() ? 0 : 1; }

  // Sending.
  bool may_repeat(const Operation& operation) const;
  bool awaits_copy(const Operation& operation) const;
  bool is_hopeless(Operation& operation, bool has_tried_all) const;
  bool would_end_in_doubt(const Operation& operation) const;
  bool is_too_late(const Operation& operation) const;
  bool is_cut_short(const OpenCopy& copy, const rpc::CallOutcome& outcome) const;
  bool awaits_budget(const Operation& operation);
  std::optional<ServerPool::Index> choose_server(Operation& operation);
  void open_copy(Operation& operation, ServerPool::Index server);
  void transmit(const SharedCopy& copy);
  void send_again(Operation& operation, ServerPool::Index server);
  void pause(Operation& operation);
  void looked_at(Operation& operation);

  // Ending copies and operations.
  bool logs_tries() const { return options_.tries != nullptr && options_.tries->wants_more(); }
  void log_try(const OpenCopy& copy, const rpc::CallOutcome& outcome,
               const Operation::Answer& answer = {});
  void close_copy(OpenCopy& copy);
  rpc::CallOutcome withdraw(const OpenCopy& copy);
  void drop_unsent(Operation& operation);
  void withdraw_all(Operation& operation);
  void end(Operation& operation, const Status& status);
  void give_up(Operation& operation);
  void end_refused(Operation& operation);

  // What the outcome of a copy means: delivery_outcomes.cc.
  void take_outcome(OpenCopy& copy, const rpc::CallOutcome& outcome,
                    const Operation::Answer& answer);
  void judge_answer(OpenCopy& of_read, const Operation::Answer& answer);
  void distrusted(OpenCopy& copy, const rpc::CallOutcome& outcome);
  void copy_ended(OpenCopy& copy, const rpc::CallOutcome& outcome, const Operation::Answer& answer);
  void not_answered(Operation& operation, ServerPool::Index server,
                    const rpc::CallOutcome& outcome);
  void answered(const OpenCopy& copy, const Operation::Answer& answer);
  void served(const OpenCopy& copy, const Status& status);
  void busy(Operation& operation, ServerPool::Index server);
  void refused(Operation& operation, const Status& status);
  void go_on_in_doubt(Operation& operation);

  env::Timers& timers_;
  const Target target_;
  const ClientOptions options_;
  const WriteIds& ids_;
  Listener& listener_;
  bool is_closing_ = false;
  std::optional<LeaderFinder> finder_;  // with ClientOptions::prefers_leader; outlives the pool
  std::optional<OpenCopies> copies_;    // outlives the pool too
  std::optional<ServerPool> pool_;      // until close()
  // Of short and of long writes. The first one lets all writes leave a replica that stops.
  std::array<RetryBudget, 2> budgets_{RetryBudget(4 * WriteIds::kWindow), RetryBudget(64)};
  Position seen_ = 0;
  TimePoint forgot_at_ = kLongAgo;
};

}  // namespace rkv::client
