#pragma once

#include <rocksdb/db.h>
#include <rocksdb/snapshot.h>

#include <cstdint>
#include <deque>
#include <optional>

#include "store/reclaim/compaction_picker.h"
#include "store/reclaim/file_layout.h"

namespace rkv::storage {

// One pass through the tables, which drops the records that were deleted or overwritten before its
// beginning. It merges tables down the levels. Where no merge has room, it prunes them one by one.
// For the thread that writes the entries, between two writes.
class ReclaimPass {
 public:
  // `database` must outlive the object.
  explicit ReclaimPass(rocksdb::DB& database) : database_(database), snapshot_(&database) {}

  // The state at its beginning, for the ShadowFilter of a prune.
  const rocksdb::Snapshot& snapshot() { return *snapshot_.snapshot(); }
  // Whether an older snapshot still needs those records. Then next() must not be called.
  bool must_wait();
  // The next compaction, which writes at most `room` bytes. Nothing: the pass is over. It reads a
  // table that is larger than that.
  std::optional<Compaction> next(const FileLayout& files, std::uint64_t room);
  // Whether it has left out a table, for lack of room or because RocksDB has merged it.
  bool has_skipped() const { return has_skipped_; }

 private:
  std::optional<Compaction> next_prune(const FileLayout& files, std::uint64_t room);
  std::deque<TableFile> tables_to_prune(const FileLayout& files);
  bool may_prune(const FileLayout& files, const TableFile& table);
  bool rest_fits(const TableFile& table, std::uint64_t room);

  rocksdb::DB& database_;
  rocksdb::ManagedSnapshot snapshot_;
  std::optional<std::deque<TableFile>> unpruned_;  // nothing: no prune was needed yet
  std::uint64_t last_pruned_ = 0;                  // the number of that table
  bool has_skipped_ = false;
};

}  // namespace rkv::storage
