#pragma once

#include <optional>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/client_options.h"
#include "client/core/leader_finder.h"
#include "client/core/operation.h"
#include "client/core/server_pool.h"
#include "client/core/target.h"
#include "client/core/write_ids.h"
#include "os/net/event_loop.h"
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
  Delivery(net::EventLoop& loop, Target target, const ClientOptions& options, const WriteIds& ids,
           Listener& listener);
  Delivery(const Delivery&) = delete;
  Delivery& operator=(const Delivery&) = delete;

  // The operation may end before this returns.
  void send(Operation& operation);
  // The operation is sent no more, and its server is told. It ends later, as kUnavailable.
  void cancel(Operation& operation);
  // Gives up every operation that awaits an answer. Must be called before the destructor if there
  // are any. Nothing may be sent afterwards.
  void close();

  // The highest position of any answer so far, which sequential reads are sent with. After Redis
  // has lost it, the position that the refusal names.
  Position seen() const { return seen_; }
  void saw(Position position) {
    if (position > seen_) seen_ = position;
  }
  void forget_seen() {
    seen_ = 0;
    forgot_at_ = net::EventLoop::read_clock();
  }
  // With the servers that were learnt.
  Target target() const { return pool_ ? target_.with_servers(pool_->servers()) : target_; }
  // See ServerPool.
  Duration jittered(Duration duration) { return pool_->jittered(duration); }

 private:
  std::optional<ServerPool::Index> choose_server(Operation& operation);
  void send_if_trusted(Operation& operation, ServerPool::Index server);
  void send_to(Operation& operation, ServerPool::Index server, TimePoint until);
  void judge_answer(Operation& read, ServerPool::Index server, const Operation::Answer& answer);
  void distrusted(Operation& operation, ServerPool::Index server, const rpc::CallOutcome& outcome);
  void send_again(Operation& operation, ServerPool::Index server);
  bool would_end_in_doubt(const Operation& operation) const;
  TimePoint answer_deadline(const Operation& operation) const;
  void pause(Operation& operation);
  void copy_ended(Operation& operation, ServerPool::Index server, const rpc::CallOutcome& outcome,
                  const Operation::Answer& answer);
  void fall_back(Operation& operation, ServerPool::Index server);
  void not_answered(Operation& operation, ServerPool::Index server,
                    const rpc::CallOutcome& outcome);
  void answered(Operation& operation, ServerPool::Index server, const Operation::Answer& answer);
  void busy(Operation& operation, ServerPool::Index server);
  void expired(Operation& operation, const Status& status);
  void go_on_in_doubt(Operation& operation);

  net::EventLoop& loop_;
  const Target target_;
  const ClientOptions options_;
  const WriteIds& ids_;
  Listener& listener_;
  bool is_closing_ = false;
  std::optional<LeaderFinder> finder_;  // with ClientOptions::prefers_leader; outlives the pool
  std::optional<ServerPool> pool_;      // until close()
  Position seen_ = 0;
  TimePoint forgot_at_ = kLongAgo;
};

}  // namespace rkv::client
