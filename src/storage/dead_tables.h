#pragma once

#include <rocksdb/compaction_filter.h>

#include <memory>
#include <optional>
#include <string>

namespace rocksdb {
class DB;
}  // namespace rocksdb

namespace rkv::storage {

// Removes dead tables: those in whose range of keys all entries are deleted. This needs no free
// space. RocksDB alone would first have to rewrite every table between them and the deletes.
//
// The object must be the compaction filter factory of the database. For the thread that writes the
// entries, which must also be the only one that asks for compactions.
class DeadTables final : public rocksdb::CompactionFilterFactory {
 public:
  // Whether remove() would find a table.
  static bool exist_in(rocksdb::DB& database);
  // The database must have no snapshot and no compaction under way. Blocks on the disk. A failure
  // leaves a table as it was.
  void remove(rocksdb::DB& database);

  const char* Name() const override { return "rkv.DeadTables"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;

 private:
  struct Keys {
    std::string first;
    std::string last;
  };
  class KeyFilter;

  std::optional<Keys> dead_;  // of the table that is being removed
};

}  // namespace rkv::storage
