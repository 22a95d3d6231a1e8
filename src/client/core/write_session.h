#pragma once

#include <cstdint>
#include <list>
#include <optional>

#include "base/env/timers.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/client_options.h"
#include "client/core/delivery.h"
#include "client/core/operation.h"
#include "client/core/operation_table.h"
#include "client/core/write_ids.h"

namespace rkv::client {

// Gives each write of an AsyncClient its operation id, without which it cannot be sent. A write
// waits here while there is no session, for which the cluster is asked with SESSION, and while
// WriteIds has no room. Writes get their ids in the order in which they came. But if the oldest has
// used half of its time, the newest goes first: else each would be sent just before its deadline.
// For the loop's thread.
class WriteSession {
 public:
  // `listener` learns of writes that end while they wait here.
  WriteSession(env::Timers& timers, const ClientOptions& options, OperationTable& operations,
               WriteIds& ids, Delivery& delivery, Delivery::Listener& listener);
  WriteSession(const WriteSession&) = delete;
  WriteSession& operator=(const WriteSession&) = delete;

  // Sends the write as soon as it has an id.
  void send(Operation& write);
  // The same for a write whose id has expired.
  void send_again(Operation& write);
  // Sends the writes that need not wait any more. Must be called when any operation has ended.
  void go_on();
  // Forgets the writes that wait. The caller must end them.
  void forget_waiting() { waiting_.clear(); }

  // Asks for a session, unless that question is under way.
  void ask();
  // The question that is under way; null if there is none.
  const Operation* question() const { return question_; }
  // What the latest session says about the cluster; nothing before the first one.
  const std::optional<Session>& cluster() const { return cluster_; }

 private:
  bool is_open() const;
  void send_with_id(Operation& write);
  void take(const Result<Session>& session);
  void fail_waiting(const Status& status);

  env::Timers& timers_;
  const bool retry_until_deadline_;
  OperationTable& operations_;
  WriteIds& ids_;
  Delivery& delivery_;
  Delivery::Listener& listener_;

  std::list<Operation*> waiting_;
  Operation* question_ = nullptr;
  std::optional<Session> cluster_;
  std::uint64_t number_ = 0;  // number of sessions so far; 0: none yet
  bool is_over_ = false;
  TimePoint opened_at_;
};

}  // namespace rkv::client
