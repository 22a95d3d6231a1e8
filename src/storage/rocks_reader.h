#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_set>

#include "base/ids.h"
#include "base/latency_counts.h"
#include "base/status.h"
#include "kv/event.h"
#include "kv/overlay.h"
#include "posix/task_thread.h"
#include "storage/history_files.h"
#include "storage/rocks_database.h"

namespace rkv::storage {

// The threads that read for a store. Keys, pages and events each have their own, so that a long
// read delays no write. kv::CachedStore describes the functions. For the loop's thread.
class RocksReader {
 public:
  struct Callbacks {
    std::function<void(std::function<void()> task)> post;  // runs a task on the loop's thread
    // The data is damaged, or the disk failed. Called on a thread of the object.
    std::function<void(const Status& failure)> fatal;
  };
  // `database` and `history` must outlive the object. `reads_keys`: read_entry() may be called.
  RocksReader(RocksDatabase& database, HistoryFiles& history, Callbacks callbacks, bool reads_keys);
  // Waits for the reads under way. No further `done` runs.
  ~RocksReader() = default;
  RocksReader(const RocksReader&) = delete;
  RocksReader& operator=(const RocksReader&) = delete;

  void read_entry(const std::string& key,
                  std::function<void(const std::optional<kv::Entry>&)> done);
  void read_page(kv::PageRequest request, std::function<void(std::optional<kv::ScanPage>)> done);
  void read_history(const kv::EventQuery& query, Position last,
                    std::function<void(std::optional<kv::EventPage>)> done);
  // The end of a snapshot may wait for the disk.
  void drop_kept_state(Position at);

  // How long the calls of read_entry() have taken on their threads.
  LatencyCounts entry_times() const;

 private:
  // A callback may own the reply to a call, so it must not end on another thread. It stays here,
  // and the thread gets a weak pointer.
  template <typename Done>
  std::weak_ptr<Done> keep(Done done);
  // Runs `done(value)` on the loop's thread, or reports the failure and drops `done` there.
  template <typename Value, typename Done>
  void hand_over(Result<Value> result, const std::weak_ptr<Done>& done);

  RocksDatabase& database_;
  HistoryFiles& history_;
  const Callbacks callbacks_;
  std::unordered_set<std::shared_ptr<void>> kept_;  // the callbacks of the reads under way
  mutable std::mutex mutex_;
  LatencyCounts entry_times_;  // under mutex_
  // Last: they use everything above.
  posix::TaskThread entries_;
  posix::TaskThread pages_;
  posix::TaskThread events_;
};

}  // namespace rkv::storage
