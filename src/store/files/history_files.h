#pragma once

#include <absl/functional/function_ref.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>

#include "base/env/folder.h"
#include "base/ids.h"
#include "base/status.h"
#include "model/kv/revision_times.h"
#include "store/files/frame_cache.h"
#include "store/files/history_reader.h"
#include "store/files/history_writer.h"
#include "store/history/saved_history.h"

namespace rkv::storage {

// The history of a state on disk: the records of its saves, in files that FORMAT.txt describes. It
// removes old files by itself. A failed write or damage only shortens the history, and a failed
// read fails only its call. All are reported to Options::warn. Every function but first(), bytes(),
// room(), expire() and written_by_s() blocks on the disk.
class HistoryFiles final : public kv::SavedHistory {
 public:
  struct Options {
    std::uint64_t bytes_max = 0;  // 0: no history; a tenth of the disk if that is less
    std::chrono::seconds age_max{0};
    std::function<std::uint64_t()> clock_s;             // since 1970
    std::function<void(const std::string& line)> warn;  // called on any thread; may be empty
    bool keeps_compacted = true;
  };

  // `folder` must outlive the object.
  HistoryFiles(env::Folder& folder, Options options);

  // Until this is called, it keeps nothing. `position` is that of the state on disk. It drops the
  // records above that, and all files if they end below it or are not wanted. No save may be under
  // way.
  void open(Position position, bool is_wanted);

  // For the one thread that saves the state. Makes the next save durable; call it before the state
  // is written. Old files go first if they would exceed the limit, or leave less than `free_wanted`
  // bytes on the disk. If that is not enough, it drops the whole history instead. A history that is
  // small beside the missing room stays.
  void append(const HistorySave& save, std::uint64_t free_wanted);
  // For the same thread. Removes old files for the same reasons, and for their age. Without
  // Options::keeps_compacted, it also removes those whose positions are all below `compacted`.
  void trim(Position compacted, std::uint64_t free_wanted);
  // For the same thread, between two saves. Durably removes the records below a saved position, and
  // the values that this position has replaced. It copies the rest of their file. If that fails or
  // a crash interrupts it, that rest may go too.
  Status purge(Position position, std::uint64_t free_wanted);

  // The rest is thread-safe.
  // The first position whose records are there; 0 if it keeps nothing.
  Position first() const;
  std::uint64_t bytes() const;
  // The most bytes that it may have, as of the last trim().
  std::uint64_t room() const { return room_; }
  // The next trim() removes the files that end up to here, whatever their times say.
  void expire(Position last) { expired_ = last; }
  // By when a position was written. It knows only two, as of the last trim(): the first one, and
  // the first one that is not compacted. TimeSpan::kUnknown above these.
  std::uint64_t written_by_s(Position position) const;

  // Looks for files that another program has removed. The history then begins behind the newest of
  // them. Returns its name once, also if a read or a save has met the loss first; else "". Not for
  // the thread of purge().
  std::string drop_removed_files();

  // Another thread than that of purge() must have this lock for all the reads of one page.
  [[nodiscard]] std::shared_lock<std::shared_mutex> lock_for_page();
  std::uint64_t generation() const override { return generation_; }
  // They reach up to the last append().
  bool read(Position first, Position last, const kv::Range& range, Visitor visit) override;
  bool read_value(const kv::Record& record, kv::Record::Side side, std::string& value) override;
  // When a revision was written. It has no bounds if the history lacks it.
  kv::TimeSpan time_of(Position position);
  // No spans if the history has none of them.
  kv::TimeSpans find_times(const kv::TimeQuery& query);

 private:
  std::uint64_t age_max_s() const { return static_cast<std::uint64_t>(options_.age_max.count()); }
  Position end() const;
  Status cut_last_file(Position position);
  HistoryWriter& writer_for_save();
  Status make_room(const HistoryWriter& writer, std::uint64_t size, std::uint64_t free_wanted);
  std::uint64_t room_on_disk(std::uint64_t bytes, std::uint64_t free_wanted) const;
  void drop_for_room(Position first, std::uint64_t free_wanted);
  Result<NumberedFile> copy_from(Position position, const NumberedFile& file,
                                 std::uint64_t free_wanted);
  // Removes the files that begin at or below this position.
  void drop_through(Position first);
  // Whether another program has removed this file. The history then begins behind it.
  bool drop_if_removed(const NumberedFile& file);
  void lose(Position first, const Status& why);
  std::optional<NumberedFile> file_with(Position position, bool is_after) const;
  bool visit_blocks(Position first, Position last,
                    absl::FunctionRef<bool(HistoryReader& block)> visit);
  bool is_read(const NumberedFile& file, const Status& status);

  env::Folder& folder_;
  const Options options_;
  FrameCache cache_;
  std::uint64_t bytes_max_ = 0;
  std::optional<HistoryWriter> writer_;  // of the last file, if that takes further saves
  std::uint64_t writer_begun_s_ = 0;
  std::uint64_t warned_of_room_s_ = 0;
  std::uint64_t end_s_ = 0;  // by when the position of the last save was written
  std::mutex turnstile_;     // keeps further pages out while a purge waits for pages_
  std::shared_mutex pages_;
  std::uint64_t generation_ = 0;          // under pages_
  std::atomic<Position> unreadable_ = 0;  // the file of the last I/O error
  std::atomic<Position> removed_ = 0;     // the file that drop_removed_files() returns next
  std::atomic<std::uint64_t> room_ = 0;
  std::atomic<Position> expired_ = 0;
  mutable std::mutex mutex_;
  // Under mutex_:
  bool is_open_ = false;
  std::deque<NumberedFile> files_;      // with the sizes of their complete saves
  Position end_ = 0;                    // the position of the last save
  std::array<kv::TimeSpan, 2> oldest_;  // for written_by_s()
};

}  // namespace rkv::storage
