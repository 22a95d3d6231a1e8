#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <vector>

#include "base/caller_probe.h"
#include "base/status.h"
#include "os/posix/task_thread.h"
#include "store/cache/store.h"
#include "store/rocks/rocks_database.h"

namespace rkv::storage {

// Hashes the state in a database, on a thread of its own. A request that comes during a hash waits
// for the next one, which all such requests share. For the loop's thread.
class RocksHasher {
 public:
  // A hash looks this often whether its callers still wait.
  static constexpr std::chrono::seconds kProbeInterval{1};

  struct Callbacks {
    // Runs a task on the loop's thread, unless the hasher is gone by then.
    std::function<void(std::function<void()> task)> post;
    // The data is damaged, or the disk failed. Called on the hasher's thread.
    std::function<void(const Status& failure)> fatal;
  };

  // `database` must outlive the hasher.
  RocksHasher(RocksDatabase& database, Callbacks callbacks)
      : database_(database), callbacks_(std::move(callbacks)) {}
  // Cancels a hash under way.
  ~RocksHasher() { is_canceled_ = true; }
  RocksHasher(const RocksHasher&) = delete;
  RocksHasher& operator=(const RocksHasher&) = delete;

  // As kv::Store::hash().
  void hash(kv::Store::HashDone done, CallerProbe caller);

 private:
  struct Request {
    kv::Store::HashDone done;
    CallerProbe caller;
  };

  void begin();
  void run();
  void probe_callers();
  void finish(const std::optional<kv::StateHash>& hash);

  RocksDatabase& database_;
  const Callbacks callbacks_;
  std::vector<Request> waiting_;  // bounded by the calls that the server takes
  std::vector<Request> under_way_;
  std::atomic<bool> is_canceled_ = false;
  posix::TaskThread thread_;  // last: it uses everything above
};

}  // namespace rkv::storage
