#include "store/reclaim/small_tables.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/parse_number.h"
#include "store/reclaim/file_layout.h"

namespace rkv::storage {
namespace {

constexpr std::uint64_t kTablesMax = 32;  // of level 0, before small ones are merged
constexpr std::size_t kMergedMin = 8;     // tables in one merge

// The longest run of tables in level 0 that are small together.
std::vector<std::string> small_tables(rocksdb::DB& database) {
  const std::vector<TableFile> tables = FileLayout::of(database).tables;
  std::vector<std::string> longest;
  for (auto first = tables.begin(); first != tables.end(); ++first) {
    std::vector<std::string> names;
    std::uint64_t bytes = 0;
    for (auto each = first; each != tables.end() && each->level == 0; ++each) {
      bytes += each->bytes;
      if (bytes > kSmallTablesMax || each->is_being_compacted) break;
      names.push_back(each->name);
    }
    if (names.size() > longest.size()) longest = std::move(names);
  }
  return longest;
}

}  // namespace

std::uint64_t tables_of_level_0(rocksdb::DB& database) {
  std::string text;
  database.GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &text);
  return parse_number<std::uint64_t>(text).value_or(0);
}

void merge_small_tables(rocksdb::DB& database) {
  if (tables_of_level_0(database) <= kTablesMax) return;
  const std::vector<std::string> names = small_tables(database);
  if (names.size() < kMergedMin) return;
  // RocksDB reports a failed disk to its listener as well.
  database.CompactFiles({}, names, 0).PermitUncheckedError();
}

}  // namespace rkv::storage
