#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/function_ref.h"
#include "base/ids.h"
#include "base/status.h"
#include "kv/records.h"

namespace rkv::storage {

// The history of a state on disk: the records of its saves, in files that FORMAT.txt describes. It
// removes old files by itself. A failed write or damage only shortens the history, and a failed
// read fails only its call. All are reported to Options::warn. Every function but first() and
// bytes() blocks on the disk.
class HistoryFiles {
 public:
  struct Options {
    std::uint64_t bytes_max = 0;  // 0: no history; a tenth of the disk if that is less
    std::chrono::seconds age_max{0};
    std::function<void(const std::string& line)> warn;  // called on any thread; may be empty
  };

  HistoryFiles(std::string folder, Options options)
      : folder_(std::move(folder)), options_(std::move(options)) {}
  ~HistoryFiles() { close_last(); }
  HistoryFiles(const HistoryFiles&) = delete;
  HistoryFiles& operator=(const HistoryFiles&) = delete;

  // Until this is called, it keeps nothing. `position` is that of the state on disk. It drops the
  // records above that, and all files if they end below it or are not wanted. No save may be under
  // way.
  void open(Position position, bool is_wanted);

  // For the one thread that saves the state. Makes the records of a save durable, which leads from
  // the position `after` to `position`. Call it before the state is written. With less than
  // `free_wanted` bytes on the disk, it drops the whole history instead.
  void append(Position after, Position position, const kv::RecordSlices& records,
              std::uint64_t free_wanted);
  // For the same thread. Removes the files that are too old or too many, or whose positions are all
  // below `compacted`. With less than `free_wanted` bytes on the disk it removes files until there
  // are as many.
  void trim(Position compacted, std::uint64_t free_wanted);

  // The rest is thread-safe.
  // The first position whose records are there; 0 if it keeps nothing.
  Position first() const;
  std::uint64_t bytes() const;
  // As kv::ReadHistory. It ends with the last append().
  bool read(Position from, FunctionRef<bool(std::string_view records)> visit);

 private:
  using Clock = std::chrono::system_clock;
  struct File {
    Position first = 0;
    std::uint64_t size = 0;  // of its complete saves
    Clock::time_point written;
  };

  std::string path_of(Position first) const;
  std::string parent() const;
  void list_files();
  Status cut_last_file(Position position);
  Status begin_file(Position first);
  void close_last();
  // Removes the files that begin at or below this position.
  void drop_through(Position first);
  std::optional<File> file_with(Position position, bool is_after) const;
  void note_read_error(Position first, int error);
  void lose(Position first, const Status& why);

  const std::string folder_;
  const Options options_;
  std::uint64_t bytes_max_ = 0;
  int last_descriptor_ = -1;  // of the last file, if it takes further saves
  Clock::time_point last_begun_;
  Position last_first_ = 0;               // of that file
  std::atomic<Position> unreadable_ = 0;  // the file of the last I/O error
  mutable std::mutex mutex_;
  // Under mutex_:
  bool is_open_ = false;
  std::deque<File> files_;
  Position end_ = 0;  // the position of the last save
};

}  // namespace rkv::storage
