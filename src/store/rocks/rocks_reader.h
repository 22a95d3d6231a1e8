#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "base/ids.h"
#include "base/latency_counts.h"
#include "base/status.h"
#include "model/kv/event.h"
#include "os/posix/task_thread.h"
#include "store/cache/disk_page.h"
#include "store/files/history_files.h"
#include "store/rocks/rocks_database.h"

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
  void read_times(const kv::TimeQuery& query, std::function<void(kv::TimeSpans)> done);
  // The end of a snapshot may wait for the disk.
  void drop_kept_state(Position at);

  // How long the calls of read_entry() have taken on their threads.
  LatencyCounts entry_times() const { return entry_times_; }

 private:
  using EntryDone = std::function<void(const std::optional<kv::Entry>&)>;
  struct Entries {
    std::vector<std::optional<kv::Entry>> entries;
    std::vector<Duration> times;  // of their reads
  };

  void begin_batch();
  Result<Entries> read_entries(const std::vector<std::string>& keys);
  void end_batch(const Entries& read, const std::vector<EntryDone>& dones);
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
  // The next batch of keys.
  std::vector<std::string> keys_;
  std::vector<EntryDone> dones_;
  std::size_t batches_under_way_ = 0;
  bool is_disk_quick_ = false;  // by the last batch
  LatencyCounts entry_times_;
  // Last: they use everything above.
  posix::TaskThread entries_;
  posix::TaskThread pages_;
  posix::TaskThread events_;
};

}  // namespace rkv::storage
