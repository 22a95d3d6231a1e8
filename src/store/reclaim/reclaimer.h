#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "os/posix/task_thread.h"
#include "store/reclaim/compaction_picker.h"
#include "store/reclaim/defrag_pass.h"
#include "store/reclaim/disk_space.h"

namespace rkv::storage {

class ReclaimPass;

// The bytes that the database has in its write-ahead log, and has yet to write into a table.
std::uint64_t unflushed_bytes(rocksdb::DB& database);

// Frees the space of deleted and overwritten values, and merges small files of large values.
// RocksDB's own compactions come only with further writes, and need more room than a nearly full
// disk has. It takes only steps whose new files fit, and that are worth their writes.
//
// On a disk with room, the steps run on a thread of its own, a quarter of the time at most. On a
// nearly full disk they take turns with the writes, since both need the same room. For the thread
// that writes the entries.
class Reclaimer {
 public:
  // How often it looks for work.
  static constexpr std::chrono::milliseconds kInterval{500};

  // Both must outlive the object.
  Reclaimer(rocksdb::DB& database, DiskSpace& space);
  // Ends all compactions of the database, for good.
  ~Reclaimer();
  Reclaimer(const Reclaimer&) = delete;
  Reclaimer& operator=(const Reclaimer&) = delete;

  // Call it after each write, and when pause() has passed. It blocks on a nearly full disk. A step
  // that fails changes nothing. `state_bytes`: an upper limit for the records of the entries that
  // the database has now.
  void step(std::uint64_t state_bytes);
  std::chrono::milliseconds pause() const;
  // Later steps merge the tombstones among these keys of the database down the levels, until they
  // are gone. Readers must pass them, so that pays also where it frees little space.
  void clear_tombstones(kv::Range littered);
  // Begins a DefragPass, unless there is one. Later steps take it. Returns its outcome, once.
  std::optional<Status> defragment();
  // True from a change of the files, or a delete, until it finds nothing to do on a disk with room.
  // So it is true also in the pauses between steps. For any thread.
  bool is_reclaiming() const { return space_.file_bytes() != idle_at_bytes_; }

 private:
  using Clock = std::chrono::steady_clock;

  bool flush();
  void step_in_turn();
  void step_in_background();
  void begin_pass_if_due(bool is_nearly_full);
  std::optional<Compaction> pick(std::uint64_t room, bool is_nearly_full);
  std::optional<Compaction> pick_for_readers(const FileLayout& files, std::uint64_t room);
  std::uint64_t estimate_garbage(const FileLayout& files);
  std::optional<Compaction> pick_for_tables(const FileLayout& files, std::uint64_t room,
                                            bool is_nearly_full);
  std::optional<Compaction> pick_for_values(const FileLayout& files, std::uint64_t room,
                                            bool is_nearly_full);
  bool run(const Compaction& compaction);

  rocksdb::DB& database_;
  DiskSpace& space_;
  std::uint64_t state_bytes_ = 0;
  // The size of all files when it last found nothing to do.
  std::atomic<std::uint64_t> idle_at_bytes_ = 0;

  // The least by which the stored records have exceeded the state since the last pass. Any further
  // excess is garbage. Compression can make it negative.
  std::optional<std::int64_t> least_excess_;
  std::uint64_t deleted_bytes_ = 0;  // the part of that garbage by which the state has shrunk
  Clock::time_point shrinks_until_;  // a large delete is probably under way before this
  std::unique_ptr<ReclaimPass> pass_;
  std::uint64_t garbage_before_pass_ = 0;

  std::optional<DefragPass> defrag_;

  static constexpr std::size_t kLitteredMax = 16;             // further ranges are left to RocksDB
  std::deque<std::pair<kv::Range, std::uint64_t>> littered_;  // with RocksDB's sequence number then

  bool has_shrunk_ = true;       // since large values were last copied
  std::uint64_t last_file_ = 0;  // large values are being copied up to this file; 0: they are not
  std::size_t files_after_copy_ = 0;

  // While a step runs in the background, this is the end of time, and pass_ does not change.
  std::atomic<Clock::time_point> next_step_ = Clock::time_point();
  posix::TaskThread thread_;  // last: it uses everything above
};

}  // namespace rkv::storage
