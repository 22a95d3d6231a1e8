#include "store/reclaim/compaction_picker.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "base/env/state_files.h"
#include "base/thresholds.h"

namespace rkv::storage {
namespace {

using TableFiles = std::span<const TableFile>;

bool overlaps_any(const TableFile& table, TableFiles others) {
  return std::ranges::any_of(others, [&table](const TableFile& other) {
    return other.first <= table.last && table.first <= other.last;
  });
}

// After a start, RocksDB has counted the records of only some tables.
bool may_have_tombstones(const TableFile& table, const kv::Range& range) {
  return (table.deletes > 0 || table.records == 0) && table.first < range.end &&
         table.last >= range.first;
}

// The bytes that a merge of these tables into the next level reads. It writes no more.
std::uint64_t bytes_of_merge(const FileLayout& files, TableFiles upper) {
  std::string_view first = upper.front().first;
  std::string_view last = upper.front().last;
  std::uint64_t bytes = 0;
  for (const TableFile& table : upper) {
    first = std::min<std::string_view>(first, table.first);
    last = std::max<std::string_view>(last, table.last);
    bytes += table.bytes;
  }
  for (const TableFile& table : files.tables) {
    const bool is_next_level = table.level == upper.front().level + 1;
    if (is_next_level && table.first <= last && first <= table.last) bytes += table.bytes;
  }
  return bytes;
}

// The tables that a copy of large values may have to rewrite.
struct TablesOfValues {
  explicit TablesOfValues(const FileLayout& files) {
    for (const TableFile& table : files.tables) {
      if (table.oldest_value_file == 0) continue;
      bytes += table.bytes;
      largest_bytes = std::max(largest_bytes, table.bytes);
      if (oldest == nullptr || table.oldest_value_file < oldest->oldest_value_file) oldest = &table;
    }
  }
  // The bytes of values that are copied in one round through the tables.
  std::uint64_t round_bytes(std::uint64_t room) const {
    return std::min(room - std::min(room, largest_bytes),
                    std::max(thresholds().copied_bytes, bytes));
  }

  std::uint64_t bytes = 0;
  std::uint64_t largest_bytes = 0;
  const TableFile* oldest = nullptr;  // refers to the oldest file
};

}  // namespace

std::optional<Compaction> pick_merge(const FileLayout& files, std::uint64_t sequence,
                                     std::uint64_t room, const kv::Range* littered) {
  const TableFiles tables = files.tables;
  const auto of_level_0 =
      static_cast<std::size_t>(std::ranges::count(tables, 0, &TableFile::level));
  TableFiles best;
  for (std::size_t i = 0; i < tables.size(); ++i) {
    const TableFile& table = tables[i];
    // Level 0 goes before all others, because the latest deletes are there.
    if (!best.empty() && (best.front().level == 0 || table.deletes <= best.front().deletes))
      continue;
    if (table.level != 0 && table.level == tables.back().level) break;
    if (table.first_sequence > sequence) continue;
    if (littered != nullptr && !may_have_tombstones(table, *littered)) continue;
    if (table.deletes == 0 && !overlaps_any(table, tables.subspan(i + 1))) continue;
    // A table of level 0 cannot pass the older ones there.
    const TableFiles upper = tables.subspan(i, table.level == 0 ? of_level_0 - i : 1);
    if (bytes_of_merge(files, upper) <= room) best = upper;
  }
  if (best.empty()) return std::nullopt;
  Compaction merge{{}, best.front().level + 1};
  for (const TableFile& table : best) merge.tables.push_back(table.name);
  return merge;
}

std::vector<TableFile> shadowed_tables(const FileLayout& files) {
  const TableFiles tables = files.tables;
  std::vector<TableFile> shadowed;
  for (std::size_t i = 0; i < tables.size(); ++i) {
    if (overlaps_any(tables[i], tables.first(i))) shadowed.push_back(tables[i]);
  }
  std::ranges::sort(shadowed, {},
                    [](const TableFile& it) { return std::pair(-it.level, it.number); });
  return shadowed;
}

bool is_worth(std::uint64_t gain, std::uint64_t writes, std::uint64_t writes_per_gain_max) {
  return gain >= std::max(thresholds().reclaimed_bytes_min, writes / writes_per_gain_max);
}

std::uint64_t last_file_to_copy(const FileLayout& files, std::uint64_t room,
                                std::uint64_t writes_per_gain_max) {
  const TablesOfValues tables(files);
  const std::uint64_t round_bytes = tables.round_bytes(room);
  ValueFile sum;
  for (const ValueFile& file : files.values) {
    if (file.live >= round_bytes) break;
    sum.live += file.live;
    sum.garbage += file.garbage;
    const std::uint64_t writes = sum.live + (1 + sum.live / round_bytes) * tables.bytes;
    if (file.garbage > 0 && is_worth(sum.garbage, writes, writes_per_gain_max))
      sum.number = file.number;
  }
  return sum.number;
}

std::size_t value_files_max(const FileLayout& files) {
  constexpr std::size_t kOfAnyState = 64;
  const std::uint64_t bytes = files.table_bytes() + files.live_value_bytes();
  return std::min(kOfAnyState + bytes / thresholds().bytes_per_value_file, env::kStateFilesMax / 2);
}

std::optional<Compaction> pick_copy(const FileLayout& files, std::uint64_t last_file,
                                    std::uint64_t room) {
  const TablesOfValues tables(files);
  std::uint64_t live = 0;
  std::size_t count = 0;
  for (const ValueFile& file : files.values) {
    live += file.live;
    if (file.number > last_file || live > tables.round_bytes(room)) break;
    ++count;
  }
  if (count == 0 || tables.oldest == nullptr ||
      tables.oldest->oldest_value_file > files.values[count - 1].number) {
    return std::nullopt;
  }
  // RocksDB rounds the number of files down.
  const double share =
      (static_cast<double>(count) + 0.5) / static_cast<double>(files.values.size());
  return Compaction{{tables.oldest->name}, tables.oldest->level, std::min(share, 1.0)};
}

}  // namespace rkv::storage
