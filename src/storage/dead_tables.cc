#include "storage/dead_tables.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "storage/format.h"

namespace rkv::storage {
namespace {

using TableFile = rocksdb::SstFileMetaData;

bool has_only_entries(const TableFile& table) {
  return table.smallestkey.starts_with(kEntryPrefix) && table.largestkey.starts_with(kEntryPrefix);
}

// A table that lies above another one hides its older records, and must stay.
bool has_table_below(const rocksdb::ColumnFamilyMetaData& content, std::size_t level,
                     const TableFile& table) {
  const auto overlaps = [&table](const TableFile& other) {
    return other.smallestkey <= table.largestkey && table.smallestkey <= other.largestkey;
  };
  for (std::size_t below = level + 1; below < content.levels.size(); ++below) {
    const std::vector<TableFile>& others = content.levels[below].files;
    if (std::any_of(others.begin(), others.end(), overlaps)) return true;
  }
  return false;
}

// False if the database cannot be read.
bool is_all_deleted(rocksdb::DB& database, const TableFile& table) {
  const std::string end = table.largestkey + '\0';
  const rocksdb::Slice bound(end);
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  options.iterate_upper_bound = &bound;
  const std::unique_ptr<rocksdb::Iterator> records(database.NewIterator(options));
  records->Seek(table.smallestkey);
  return !records->Valid() && records->status().ok();
}

// Not for level 0: each of its tables has the position, which is never deleted.
std::vector<TableFile> dead_tables_of(rocksdb::DB& database, int level) {
  rocksdb::ColumnFamilyMetaData content;
  database.GetColumnFamilyMetaData(&content);
  const auto index = static_cast<std::size_t>(level);
  std::vector<TableFile> dead;
  for (const TableFile& table : content.levels[index].files) {
    if (!has_only_entries(table) || has_table_below(content, index, table)) continue;
    if (is_all_deleted(database, table)) dead.push_back(table);
  }
  return dead;
}

}  // namespace

class DeadTables::KeyFilter final : public rocksdb::CompactionFilter {
 public:
  explicit KeyFilter(Keys dead) : dead_(std::move(dead)) {}
  const char* Name() const override { return "rkv.DeadTables"; }

  Decision FilterV2(int /*level*/, const rocksdb::Slice& key, ValueType /*type*/,
                    const rocksdb::Slice& /*value*/, std::string* /*new_value*/,
                    std::string* /*skip_until*/) const override {
    return decide(key);
  }
  // So that large values are not read.
  Decision FilterBlobByKey(int /*level*/, const rocksdb::Slice& key, std::string* /*new_value*/,
                           std::string* /*skip_until*/) const override {
    return decide(key);
  }

 private:
  // RocksDB may add a neighbour of the table to the compaction.
  Decision decide(const rocksdb::Slice& key) const {
    const bool is_dead = key.compare(dead_.first) >= 0 && key.compare(dead_.last) <= 0;
    return is_dead ? Decision::kRemove : Decision::kKeep;
  }

  const Keys dead_;
};

bool DeadTables::exist_in(rocksdb::DB& database) {
  for (int level = database.NumberLevels() - 1; level > 0; --level) {
    if (!dead_tables_of(database, level).empty()) return true;
  }
  return false;
}

// A compaction of the table alone, with a filter that keeps nothing, writes no file. It also tells
// RocksDB which large values have become garbage.
void DeadTables::remove(rocksdb::DB& database) {
  for (int level = database.NumberLevels() - 1; level > 0; --level) {
    for (const TableFile& table : dead_tables_of(database, level)) {
      dead_ = Keys{table.smallestkey, table.largestkey};
      database.CompactFiles({}, {table.name}, level).PermitUncheckedError();
      dead_.reset();
    }
  }
}

// RocksDB's own compactions call this on other threads, and must not look at dead_.
std::unique_ptr<rocksdb::CompactionFilter> DeadTables::CreateCompactionFilter(
    const rocksdb::CompactionFilter::Context& context) {
  if (!context.is_manual_compaction || !dead_) return nullptr;
  return std::make_unique<KeyFilter>(*dead_);
}

}  // namespace rkv::storage
