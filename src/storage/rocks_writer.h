#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "storage/change_parts.h"
#include "storage/rocks_changes.h"
#include "storage/rocks_database.h"

namespace rkv::storage {

// The thread that writes a store's changes into its database. Changes that come while a write is
// under way are gathered for the next one, which writes only the last change of each key. Where a
// state is to be kept, another write begins. While the disk has no room, the changes are gathered
// too. Between the writes the thread makes room on a nearly full disk.
class RocksWriter {
 public:
  struct Callbacks {
    // All changes up to this position are durable.
    std::function<void(Position durable)> durable;
    // All later changes are written after the state at this position, which was to be kept.
    // `is_kept`: there is a snapshot of it. The disk may have had no room for one.
    std::function<void(Position at, bool is_kept)> passed;
    // A write failed, or fail() was called. This is the writer's last callback; then it stops.
    std::function<void(const Status& failure)> fatal;
    // The time of a write with its sync. May be empty.
    std::function<void(Duration took)> synced = {};
  };
  // `database` must outlive the writer. The callbacks run on the writer's thread.
  // `state_bytes`: of the state that the database has now, as in RocksChanges.
  RocksWriter(RocksDatabase& database, std::uint64_t state_bytes, Callbacks callbacks);
  // Waits until all changes are written, unless there was a failure or no room.
  ~RocksWriter();
  RocksWriter(const RocksWriter&) = delete;
  RocksWriter& operator=(const RocksWriter&) = delete;

  // Begins to write the changes, or gathers them while a write is under way. They must not be
  // empty, and must come after all earlier ones.
  void write(ChangeParts changes);

  // The bytes of the changes that are not durable yet.
  std::size_t unwritten_bytes() const { return unwritten_bytes_; }

  // Makes the writer fail with this reason, on its own thread. May be called from any thread. Only
  // the first reason counts.
  void fail(const Status& failure);

 private:
  void run();
  void wait_for_work(std::unique_lock<std::mutex>& lock);
  void keep(Position at);
  void wait_for_room(std::unique_lock<std::mutex>& lock, RocksChanges changes);

  RocksDatabase& database_;
  const Callbacks callbacks_;
  std::uint64_t state_bytes_;  // as of the last write; for the writer's thread
  std::atomic<std::size_t> unwritten_bytes_ = 0;
  std::mutex mutex_;
  std::condition_variable changed_;
  // Under mutex_:
  ChangeParts gathered_;
  bool stop_ = false;
  Status failure_;
  std::thread thread_;  // last: it uses everything above
};

}  // namespace rkv::storage
