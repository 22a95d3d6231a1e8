#include "store/reclaim/reclaim_pass.h"

#include <rocksdb/table_properties.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "store/files/format.h"
#include "store/reclaim/shadow_filter.h"

namespace rkv::storage {

bool ReclaimPass::must_wait() {
  std::uint64_t oldest = 0;
  return !database_.GetIntProperty(rocksdb::DB::Properties::kOldestSnapshotSequence, &oldest) ||
         oldest < snapshot().GetSequenceNumber();
}

// No merge comes between the prunes: it would move records out of a table that waits for its prune.
std::optional<Compaction> ReclaimPass::next(const FileLayout& files, std::uint64_t room) {
  const std::uint64_t sequence = snapshot().GetSequenceNumber();
  std::optional<Compaction> merge = pick_merge(files, sequence, room);
  if (!unpruned_ && !merge && pick_merge(files, sequence, UINT64_MAX)) {
    unpruned_ = tables_to_prune(files);
  }
  std::optional<Compaction> prune = unpruned_ ? next_prune(files, room) : std::nullopt;
  return prune ? prune : merge;
}

std::optional<Compaction> ReclaimPass::next_prune(const FileLayout& files, std::uint64_t room) {
  // A table stays the first one until it is gone, because its prune may fail.
  for (; !unpruned_->empty(); unpruned_->pop_front()) {
    const TableFile& table = unpruned_->front();
    if (may_prune(files, table) && (table.bytes <= room || rest_fits(table, room))) {
      last_pruned_ = table.number;
      return Compaction{.tables = {table.name}, .level = table.level, .prunes = true};
    }
    has_skipped_ = has_skipped_ || table.number != last_pruned_;
  }
  return std::nullopt;
}

// A table whose first and last key are deleted probably has little else, so it goes first.
std::deque<TableFile> ReclaimPass::tables_to_prune(const FileLayout& files) {
  const ShadowFilter filter(database_, snapshot());
  std::vector<std::pair<int, TableFile>> rated;
  for (TableFile& table : shadowed_tables(files)) {
    const int live_ends = (filter.is_shadowed(table.first, nullptr) ? 0 : 1) +
                          (filter.is_shadowed(table.last, nullptr) ? 0 : 1);
    rated.emplace_back(live_ends, std::move(table));
  }
  std::ranges::stable_sort(rated, {}, [](const auto& each) { return each.first; });
  std::deque<TableFile> tables;
  for (auto& [live_ends, table] : rated) tables.push_back(std::move(table));
  return tables;
}

// The filter would take a record after the snapshot for a shadowed one. So the table must have
// none, and no neighbour that shares a key: RocksDB would add that one to the compaction.
bool ReclaimPass::may_prune(const FileLayout& files, const TableFile& table) {
  const auto found = std::ranges::find(files.tables, table.number, &TableFile::number);
  if (found == files.tables.end() || found->level != table.level) return false;
  const auto shares_key = [&table](const TableFile& other) {
    return other.level == table.level && other.number != table.number &&
           (other.first == table.last || other.last == table.first);
  };
  return table.last_sequence <= snapshot().GetSequenceNumber() &&
         (table.level == 0 || std::ranges::none_of(files.tables, shares_key));
}

// Reads this table alone, and adds up its deletes and the records that a prune would keep.
bool ReclaimPass::rest_fits(const TableFile& table, std::uint64_t room) {
  rocksdb::ReadOptions options;
  options.snapshot = &snapshot();
  options.fill_cache = false;
  options.table_filter = [&table](const rocksdb::TableProperties& each) {
    return each.orig_file_number == table.number;
  };
  const ShadowFilter filter(database_, snapshot());
  std::uint64_t bytes = table.bytes * table.deletes / std::max<std::uint64_t>(table.records, 1);
  const std::unique_ptr<rocksdb::Iterator> records(database_.NewIterator(options));
  for (records->SeekToFirst(); records->Valid() && bytes <= room; records->Next()) {
    if (filter.is_shadowed(records->key(), nullptr)) continue;
    bytes += records->key().size() + records->value().size() + kEntryOverhead - kEntryHeadSize;
  }
  return bytes <= room && records->status().ok();
}

}  // namespace rkv::storage
