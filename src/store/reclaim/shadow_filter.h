#pragma once

#include <rocksdb/compaction_filter.h>
#include <rocksdb/db.h>

#include <memory>

namespace rkv::storage {

// While the object lives, the compactions that this thread runs drop shadowed entries: those that a
// later table has deleted or overwritten. So a table can be pruned by itself, with room only for
// the rest of it. RocksDB alone would have to merge it with every table on the way of the deletes.
class ShadowFilter {
 public:
  // The database must have this in its options.
  static std::shared_ptr<rocksdb::CompactionFilterFactory> factory();

  // It drops what is shadowed at `snapshot`. That snapshot must be durable, and the oldest one.
  // The tables must have no later record. Both references must outlive the object.
  ShadowFilter(rocksdb::DB& database, const rocksdb::Snapshot& snapshot);
  ~ShadowFilter();
  ShadowFilter(const ShadowFilter&) = delete;
  ShadowFilter& operator=(const ShadowFilter&) = delete;

  // `record` is null for a large value, which is then shadowed only by a delete. False if the
  // database cannot be read.
  bool is_shadowed(const rocksdb::Slice& key, const rocksdb::Slice* record) const;

 private:
  rocksdb::DB& database_;
  rocksdb::ReadOptions options_;
};

}  // namespace rkv::storage
