#pragma once

#include <functional>
#include <map>
#include <utility>

#include "base/env/log_device.h"
#include "replication/protocol/effect.h"
#include "store/cache/store.h"

namespace rkv::replica {

// Holds results and messages back until the sync that they depend on is done. The syncs are those
// of the log or, without a log, of the store. For one thread.
class SyncGate {
 public:
  // All arguments must outlive the object; `log` may be null.
  SyncGate(const kv::Store& store, const env::LogDevice* log) : store_(store), log_(log) {}

  protocol::SyncPoint durable() const {
    return log_ != nullptr ? log_->durable() : store_.durable();
  }
  // Runs `task` when `after` is durable, or now if it is already. Tasks of one sync run in the
  // order in which they were added.
  void run_after(protocol::SyncPoint after, std::move_only_function<void()> task) {
    if (after <= durable()) {
      task();
    } else {
      waiting_.emplace(after, std::move(task));
    }
  }
  // Everything up to here has become durable.
  void release(protocol::SyncPoint durable) {
    while (!waiting_.empty() && waiting_.begin()->first <= durable) {
      std::move_only_function<void()> task = std::move(waiting_.begin()->second);
      waiting_.erase(waiting_.begin());
      task();
    }
  }
  bool empty() const { return waiting_.empty(); }

 private:
  const kv::Store& store_;
  const env::LogDevice* const log_;
  std::multimap<protocol::SyncPoint, std::move_only_function<void()>> waiting_;
};

}  // namespace rkv::replica
