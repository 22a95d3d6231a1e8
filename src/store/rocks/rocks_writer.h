#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "store/files/count_files.h"
#include "store/files/history_files.h"
#include "store/rocks/change_parts.h"
#include "store/rocks/purger.h"
#include "store/rocks/rocks_changes.h"
#include "store/rocks/rocks_database.h"

namespace rkv::storage {

// The thread that writes a store's changes into its database. Changes that come while a write is
// under way are gathered for the next one, which writes only the last change of each key. Where a
// state is to be kept, another write begins. While the disk has no room, the changes are gathered
// too. Between the writes the thread makes room on the disk.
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
    // The history has lost its beginning between two writes, or was purged. May be empty.
    std::function<void()> history_cut = {};
  };
  // `database`, `history` and `counts` must outlive the writer. The callbacks run on the writer's
  // thread. `summary` and `compacted` are of the state that the database has now.
  RocksWriter(RocksDatabase& database, HistoryFiles& history, CountFiles& counts,
              const kv::Summary& summary, Position compacted, Callbacks callbacks);
  // Waits until all changes are written, unless there was a failure or no room.
  ~RocksWriter();
  RocksWriter(const RocksWriter&) = delete;
  RocksWriter& operator=(const RocksWriter&) = delete;

  // Begins to write the changes, or gathers them while a write is under way. They must not be
  // empty, and must come after all earlier ones.
  void write(ChangeParts changes);

  // The bytes of the changes that are not durable yet.
  std::size_t unwritten_bytes() const { return unwritten_bytes_; }

  // The writer takes its steps.
  Purger& purger() { return purger_; }

  // Makes the writer fail with this reason, on its own thread. May be called from any thread. Only
  // the first reason counts.
  void fail(const Status& failure);

 private:
  void run();
  void wait_for_work(std::unique_lock<std::mutex>& lock);
  void wait_for_merges();
  void keep(Position at);
  Status save(RocksChanges changes);
  void make_room();
  std::uint64_t free_for_history() const;
  void wait_for_room(std::unique_lock<std::mutex>& lock, RocksChanges changes);

  RocksDatabase& database_;
  HistoryFiles& history_;
  CountFiles& counts_;
  const Callbacks callbacks_;
  Purger purger_{database_, history_};
  // As of the last write; for the writer's thread.
  kv::Summary summary_;
  Position compacted_;
  std::pair<Position, Position> history_cut_;  // its first position, and that of its last purge
  std::chrono::milliseconds room_pause_ = Reclaimer::kInterval;  // until the next make_room()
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
