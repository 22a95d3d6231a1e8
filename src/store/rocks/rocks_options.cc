#include "store/rocks/rocks_options.h"

#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>

#include <cstddef>
#include <cstdint>

#include "base/thresholds.h"
#include "store/rocks/store_limits.h"

namespace rkv::storage {
namespace {

constexpr std::uint32_t kTableFormat = 5;              // RocksDB reads it from 6.6 on
constexpr std::uint64_t kSyncWhileWriting = 1U << 19;  // bytes of a new file between two syncs
constexpr std::size_t kReadAhead = 1U << 18;           // bytes, for each table of a merge
constexpr int kTablesBeforeCompaction = 8;             // successively flushed tables
constexpr int kTablesUnlimited = 1 << 30;              // of them
constexpr std::uint64_t kBlobSizeMin = 4096;           // bytes of a record that is not in a table
constexpr std::size_t kManifestSizeMax = 4U << 20;     // bytes; each flush adds about 200
constexpr std::size_t kInfoLogSizeMax = 1U << 20;      // bytes of one of RocksDB's own log files
constexpr std::size_t kInfoLogsMax = 4;                // of those files

// Indexes and filters are in the cache, in parts, so that their memory is bounded too.
rocksdb::BlockBasedTableOptions table_options(std::size_t block_cache_bytes) {
  constexpr double kFilterBitsOfKey = 10;
  constexpr std::size_t kBlockSize = 16U << 10;
  constexpr int kShardBits = 3;
  rocksdb::BlockBasedTableOptions tables;
  tables.block_cache = rocksdb::NewLRUCache(block_cache_bytes, kShardBits);
  tables.block_size = kBlockSize;
  tables.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kFilterBitsOfKey));
  tables.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  tables.partition_filters = true;
  tables.cache_index_and_filter_blocks = true;
  return tables;
}

// These are the defaults of RocksDB 7.8. Later versions have others.
void fix_format(rocksdb::Options& options, rocksdb::BlockBasedTableOptions tables) {
  tables.format_version = kTableFormat;
  tables.checksum = rocksdb::kXXH3;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(tables));
  options.compression = rocksdb::kSnappyCompression;
  options.blob_compression_type = rocksdb::kSnappyCompression;
  options.wal_compression = rocksdb::kNoCompression;
  options.level_compaction_dynamic_level_bytes = false;
}

}  // namespace

rocksdb::Options database_options(std::size_t block_cache_bytes) {
  rocksdb::Options options;
  fix_format(options, table_options(block_cache_bytes));
  options.paranoid_checks = true;
  options.track_and_verify_wals_in_manifest = true;
  // Every write is synced before it is reported as durable. So a crash can only tear the end of a
  // write that was never reported, and this mode tolerates that. A record with a wrong checksum is
  // damage, and must stop the replica. Point-in-time recovery would silently drop every write after
  // it, and absolute consistency would refuse the torn end that any crash may leave.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  // A recycled file ends in old records, and then damage could look like the end of the log.
  options.recycle_log_file_num = 0;
  // Report a failure at once. RocksDB must not retry by itself while a flush waits.
  options.max_bgerror_resume_count = 0;
  options.level0_file_num_compaction_trigger = kTablesBeforeCompaction;
  // Writes must not wait for a compaction: on a nearly full disk, none may have room.
  options.level0_slowdown_writes_trigger = kTablesUnlimited;
  options.level0_stop_writes_trigger = kTablesUnlimited;
  options.soft_pending_compaction_bytes_limit = 0;  // no limit
  options.hard_pending_compaction_bytes_limit = 0;
  options.max_manifest_file_size = kManifestSizeMax;
  options.max_open_files = static_cast<int>(StoreLimits().open_files_max);
  options.max_bytes_for_level_base = thresholds().level_bytes;
  options.target_file_size_base = thresholds().table_bytes;
  options.target_file_size_multiplier = 2;  // so that the tables of a large state stay open
  options.max_background_jobs = 2;
  options.write_buffer_size = thresholds().memtable_bytes;
  // Large values are in files of their own, and tables refer to them. So a compaction rewrites only
  // those in its oldest files. But a list reads each of them alone: with values of 3 KiB in such
  // files, it takes over four times as long from a cold disk.
  options.enable_blob_files = true;
  options.min_blob_size = kBlobSizeMin;
  options.blob_file_size = thresholds().value_file_bytes;
  options.enable_blob_garbage_collection = true;
  options.blob_garbage_collection_age_cutoff = 0;  // DiskSpace raises it when there is garbage
  // With a compaction filter, RocksDB would rewrite every file once a month.
  options.periodic_compaction_seconds = 0;
  // RocksDB would reserve 35 MiB for its write-ahead log and up to 70 MiB for each new table. That
  // is more than a nearly full disk has.
  options.allow_fallocate = false;
  options.compaction_readahead_size = kReadAhead;  // other reads are random
  // Sync new files in pieces, so that on a slow disk the log need not wait for a whole table.
  options.bytes_per_sync = kSyncWhileWriting;
  options.strict_bytes_per_sync = true;
  options.info_log_level = rocksdb::InfoLogLevel::WARN_LEVEL;
  options.max_log_file_size = kInfoLogSizeMax;
  options.keep_log_file_num = kInfoLogsMax;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

// An iterator of RocksDB 7.8 drops the error of its first read in the next table of a level, and
// skips the rest of that level (RocksDB's pull request 11782). The fault is in the code for range
// deletions, which no release of rkv has written.
rocksdb::ReadOptions scan_options() {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  options.verify_checksums = true;
#if ROCKSDB_MAJOR < 9
  options.ignore_range_deletions = true;
#endif
  return options;
}

}  // namespace rkv::storage
