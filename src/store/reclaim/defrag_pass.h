#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "base/status.h"
#include "store/reclaim/compaction_picker.h"
#include "store/reclaim/file_layout.h"

namespace rkv::storage {

// One pass after which no file of a database has a value that was overwritten or deleted before its
// beginning. Unlike a ReclaimPass, it does that at any cost: it may rewrite the whole state. For
// the thread that writes the entries.
class DefragPass {
 public:
  // `database` must outlive the object, and have no unflushed entries.
  explicit DefragPass(rocksdb::DB& database);

  // The next compaction, which writes at most `room` bytes. Nothing: the pass waits, or has ended.
  std::optional<Compaction> next(const FileLayout& files, std::uint64_t room);
  // Nothing until it has ended. kOverLimit: a step had no room.
  const std::optional<Status>& outcome() const { return outcome_; }

 private:
  // In their order.
  enum class Stage {
    kSnapshots,    // waits for those that need the old values
    kCompactions,  // waits for those that began before, and so keep these values
    kTables,       // merges the levels, and rewrites each table of that time
    kValues,       // copies the files of large values, up to the last one with garbage
    kRemovals,     // waits for the readers of the replaced files
  };

  void pass_waits(const FileLayout& files);
  std::optional<Compaction> next_for_tables(const FileLayout& files, std::uint64_t room) const;
  bool has_replaced_files(const FileLayout& files) const;
  std::optional<Compaction> fail_without(std::optional<Compaction> step);

  rocksdb::DB& database_;
  const std::uint64_t sequence_;  // RocksDB's number of the last record before the pass
  Stage stage_ = Stage::kSnapshots;
  std::set<std::uint64_t> awaited_;  // the tables of those compactions
  std::uint64_t last_file_ = 0;      // the number of the last file that the stage concerns
  std::optional<Status> outcome_;
};

}  // namespace rkv::storage
