#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/kv/range.h"
#include "store/reclaim/file_layout.h"

namespace rkv::storage {

// Chooses the compactions of the Reclaimer. Pure. `room` is the bytes that one of them may write.

struct Compaction {
  std::vector<std::string> tables;  // RocksDB adds those of `level` that overlap them
  int level = 0;                    // of the new tables
  double copied_share = 0;          // of the files of large values, the oldest first
  bool prunes = false;              // it drops shadowed records: see ShadowFilter
};

// Merges a table into the next level, if it has records up to `sequence` that may shadow others.
// The table with the most deletes goes first. Nothing if no such merge fits. With `littered`, only
// tables count that may have tombstones among these keys of the database.
std::optional<Compaction> pick_merge(const FileLayout& files, std::uint64_t sequence,
                                     std::uint64_t room, const kv::Range* littered = nullptr);

// The tables that may have shadowed records. The lowest level comes first, and there the oldest.
std::vector<TableFile> shadowed_tables(const FileLayout& files);

// Whether to write `writes` bytes in order to free `gain`.
bool is_worth(std::uint64_t gain, std::uint64_t writes, std::uint64_t writes_per_gain_max);

// The number of the last file of large values whose garbage is worth a copy of it and of all older
// ones; 0: none.
std::uint64_t last_file_to_copy(const FileLayout& files, std::uint64_t room,
                                std::uint64_t writes_per_gain_max);

// How many files of large values a state of this size may have. Each save may add a small one.
std::size_t value_files_max(const FileLayout& files);

// Rewrites a table, with copies of its values in the oldest files up to `last_file`. It takes only
// as many files as have room for all their values. Nothing if not even the first one has.
std::optional<Compaction> pick_copy(const FileLayout& files, std::uint64_t last_file,
                                    std::uint64_t room);

}  // namespace rkv::storage
