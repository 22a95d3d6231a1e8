#include "storage/reclaimer.h"

#include <rocksdb/db.h>
#include <rocksdb/sst_file_manager.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "base/thresholds.h"
#include "storage/dead_tables.h"
#include "storage/format.h"
#include "storage/small_tables.h"

namespace rkv::storage {
namespace {

constexpr std::uint64_t kWritesPerGainMax = 8;  // bytes that it may write for each of them

bool is_worth(std::uint64_t gain, std::uint64_t writes) {
  return gain >= std::max(thresholds().reclaimed_bytes_min, writes / kWritesPerGainMax);
}

// 0 if RocksDB does not know it.
std::uint64_t number_of(rocksdb::DB& database, const std::string& property) {
  std::uint64_t number = 0;
  return database.GetIntProperty(property, &number) ? number : 0;
}

std::uint64_t table_bytes(rocksdb::DB& database) {
  return number_of(database, rocksdb::DB::Properties::kLiveSstFilesSize);
}

// The bytes of all records, without the garbage that merges have found among large values. Copying
// a file of values frees that garbage. If the garbage counted here, the copy would lower this
// number, and as many bytes of later deletes would go unnoticed.
std::uint64_t held_bytes(rocksdb::DB& database) {
  std::uint64_t bytes = table_bytes(database) + unflushed_bytes(database);
  for (const ValueFile& file : value_files(database)) bytes += file.live;
  return bytes;
}

// The bytes in tables of the records that are no entries: metadata and replies.
std::uint64_t other_record_bytes(rocksdb::DB& database) {
  const std::string first(1, kMetadataPrefix);
  const std::string end(1, kReplyPrefix + 1);
  const rocksdb::Range range(first, end);
  std::uint64_t bytes = 0;
  return database.GetApproximateSizes(&range, 1, &bytes).ok() ? bytes : table_bytes(database);
}

// The bytes of the deletes that a merge writes again, on their way to the last level.
std::uint64_t carried_delete_bytes(rocksdb::DB& database) {
  rocksdb::ColumnFamilyMetaData content;
  database.GetColumnFamilyMetaData(&content);
  std::uint64_t above = 0;
  std::uint64_t carried = 0;
  for (const rocksdb::LevelMetaData& level : content.levels) {
    if (level.level > 1 && !level.files.empty()) carried = above;
    for (const rocksdb::SstFileMetaData& table : level.files) {
      above += table.size * table.num_deletions / std::max<std::uint64_t>(table.num_entries, 1);
    }
  }
  return carried;
}

// How many of the oldest files to copy now. Garbage in later files may be worth the copies of
// earlier ones that have none, and may take several steps to reach.
std::size_t files_to_copy(const std::vector<ValueFile>& files, std::uint64_t tables,
                          std::uint64_t room) {
  if (room <= tables) return 0;
  ValueFile sum;
  std::size_t fitting = 0;
  std::size_t worthwhile = 0;
  for (std::size_t count = 1; count <= files.size(); ++count) {
    const ValueFile& file = files[count - 1];
    if (file.live > room - tables) break;
    sum.live += file.live;
    sum.garbage += file.garbage;
    const std::uint64_t steps = 1 + sum.live / (room - tables);
    if (steps == 1) fitting = count;
    if (file.garbage > 0 && is_worth(sum.garbage, sum.live + steps * tables)) worthwhile = count;
  }
  return std::min(fitting, worthwhile);
}

}  // namespace

std::uint64_t unflushed_bytes(rocksdb::DB& database) {
  return number_of(database, rocksdb::DB::Properties::kCurSizeAllMemTables);
}

Reclaimer::Reclaimer(DiskSpace& space)
    : space_(space), dead_tables_(std::make_shared<DeadTables>()) {}

std::shared_ptr<rocksdb::CompactionFilterFactory> Reclaimer::filters() const {
  return dead_tables_;
}

// A snapshot keeps deleted values, so a compaction would write more than the state.
void Reclaimer::step(rocksdb::DB& database, std::uint64_t state_bytes) {
  if (std::chrono::steady_clock::now() < next_step_) return;
  if (flush(database) && number_of(database, rocksdb::DB::Properties::kNumSnapshots) == 0) {
    shrink_tables(database, state_bytes);
    shrink_value_files(database);
  }
  next_step_ = std::chrono::steady_clock::now() + kInterval;
}

// Keeps the write-ahead log short: a start must write its content again. The flush frees that log,
// so it may use a part of the floor meanwhile. False: it has no room, or has failed.
bool Reclaimer::flush(rocksdb::DB& database) {
  const std::uint64_t bytes = unflushed_bytes(database);
  if (bytes < kSmallTablesMax / 2) return true;
  if (space_.free_bytes() < bytes + DiskSpace::kFloor / 4) return false;
  space_.bound_compactions(database);
  // RocksDB reports a failed disk to its listener as well.
  if (!database.Flush({}).ok()) return false;
  merge_small_tables(database);
  return true;
}

// Merges all tables. That also frees each file of large values that has only garbage.
void Reclaimer::shrink_tables(rocksdb::DB& database, std::uint64_t state_bytes) {
  const auto excess = [&] { return static_cast<std::int64_t>(held_bytes(database) - state_bytes); };
  std::uint64_t garbage = held_bytes(database);
  if (least_excess_) {
    const std::int64_t present = excess();
    least_excess_ = std::min(*least_excess_, present);
    garbage = static_cast<std::uint64_t>(present - *least_excess_);
  }
  largest_state_ = std::max(largest_state_, state_bytes);
  if (garbage < thresholds().reclaimed_bytes_min) return;
  const std::uint64_t kept =
      state_bytes + other_record_bytes(database) + carried_delete_bytes(database);
  const std::uint64_t copy = std::min(table_bytes(database), kept) + unflushed_bytes(database);
  if (copy <= space_.room() && is_worth(garbage, copy)) {
    compact(database, 0);
    least_excess_ = excess();
  } else if (largest_state_ - state_bytes >= thresholds().reclaimed_bytes_min) {
    largest_state_ = state_bytes;
    remove_dead_tables(database);
  }
}

void Reclaimer::remove_dead_tables(rocksdb::DB& database) {
  if (!DeadTables::exist_in(database) || !database.PauseBackgroundWork().ok()) return;
  space_.lift_bound(database);
  dead_tables_->remove(database);
  space_.bound_compactions(database);
  database.ContinueBackgroundWork().PermitUncheckedError();  // fails only without a pause
}

void Reclaimer::shrink_value_files(rocksdb::DB& database) {
  const std::uint64_t file_bytes = space_.files()->GetTotalSize();
  if (file_bytes == copied_at_bytes_) return;  // the last attempt has failed
  const std::vector<ValueFile> files = value_files(database);
  const std::uint64_t tables = table_bytes(database) + unflushed_bytes(database);
  const std::size_t count = files_to_copy(files, tables, space_.room());
  if (count == 0) return;
  copied_at_bytes_ = file_bytes;
  // RocksDB rounds the number of files down.
  const double share = (static_cast<double>(count) + 0.5) / static_cast<double>(files.size());
  compact(database, std::min(share, 1.0));
}

// `copied_share`: of the files of large values, the oldest first.
void Reclaimer::compact(rocksdb::DB& database, double copied_share) {
  space_.lift_bound(database);
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
  options.blob_garbage_collection_age_cutoff = copied_share;
  database.CompactRange(options, nullptr, nullptr).PermitUncheckedError();
  space_.bound_compactions(database);
}

}  // namespace rkv::storage
