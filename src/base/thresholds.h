#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/limits.h"

namespace rkv {

// The sizes at which kv, storage, replica and transfer go another way. Tests scale them down, so
// that a small state takes the ways of a large one. Replicas may differ in them: none decides the
// result of a command, or a format. Those limits are in limits.h.
struct Thresholds {
  static constexpr std::size_t kKib = 1024;
  static constexpr std::size_t kMib = 1024 * kKib;

  std::size_t divisor = 1;  // only tests have another one

  // Also for the sizes that rkvd derives from --memory-mb.
  constexpr std::size_t scaled(std::size_t size, std::size_t least = 1) const {
    return std::max(size / divisor, std::min(size, least));
  }

  // ---- kv ----
  // A read of more bytes takes turns with others of its kind, and lets short ones pass.
  std::size_t short_read_bytes = scaled(64 * kKib);
  // The keys that the cache reads from disk at once. Others wait, so results need little memory.
  std::size_t reads_at_once = scaled(32, 4);
  // While a command waits for the disk, this many keys of the next ones are loaded.
  std::size_t prefetched_keys = scaled(256, 8);
  // The cache remembers this many keys that the disk lacks. A prefetched write needs that.
  std::size_t not_found_keys = scaled(1024, 32);
  // The rows that one eviction visits: usually, and when the cache is far over its limit.
  std::size_t swept_rows = scaled(2048, 16);
  std::size_t swept_rows_max = scaled(32'768, 256);
  std::size_t warm_up_page_keys = scaled(2000);
  // If more records have followed a state, its pages are read from disk, if that has them.
  std::size_t records_after_pin = scaled(20'000);
  // A page skips keys that do not exist at its position. After this many it ends early.
  std::size_t page_skipped_keys = scaled(10'000);
  // A range without keys is remembered as a gap if it has this many deleted ones.
  std::size_t gap_deleted_keys = scaled(64);
  // The usual size of a stretch of the counts. A count reads two of them, of up to twice that size.
  std::size_t stretch_bytes = scaled(1536 * kKib);
  std::size_t stretch_keys = scaled(2048, 2);
  // A page of keys or events ends early after this many bytes from disk.
  std::size_t page_read_bytes = scaled(8 * kMib);
  // A page of events ends at the first position after this many records.
  std::size_t page_records = scaled(50'000);
  // The journal keeps this much of the values that one position replaces, and a small journal down
  // to a quarter of it. The rest goes from the state on disk to the history there.
  std::size_t old_value_bytes = scaled(8 * kMib);
  // A range delete loads these values only for so many bytes of keys.
  std::size_t loaded_key_bytes = scaled(kMib);
  // Listings of the past keep half as much between their pages as the journal, or at least this.
  std::size_t past_entries_bytes = scaled(4 * kMib, kKib);
  // Small enough for the allocator to reuse the memory.
  std::size_t journal_chunk_bytes = scaled(64 * kKib, 256);

  // ---- storage ----
  // A start reads a state of up to this size whole. That is quick, and finds damage at once.
  std::size_t small_state_bytes = scaled(32 * kMib);
  // For files of more than this size, the reserve on the disk grows in proportion to them.
  std::size_t large_state_bytes = scaled(1280 * kMib);
  // After a batch of this size the next one comes soon, and takes over its memory. The page faults
  // of new memory cost four times as much as the copy into it.
  std::size_t busy_batch_bytes = scaled(24 * kMib);
  std::size_t memtable_bytes = scaled(32 * kMib, 64 * kKib);
  // RocksDB's level 1, and each of its tables. The next level has ten times the size, in tables of
  // twice the size. So the reserve on the disk always holds a copy of a table.
  std::size_t level_bytes = scaled(256 * kMib);
  std::size_t table_bytes = scaled(16 * kMib);
  // A file of large values. A nearly full disk must hold a copy of it.
  std::size_t value_file_bytes = scaled(16 * kMib);
  // If the state has fewer bytes for each of these files, they are merged.
  std::size_t bytes_per_value_file = scaled(2 * kMib);
  // One step copies this much of them. It holds the largest file of any release.
  std::size_t copied_bytes = scaled(256 * kMib, 40 * kMib);
  // No file is rewritten to free less than this.
  std::size_t reclaimed_bytes_min = scaled(kMib);
  // If a reader has passed this many tombstones in one range, its tables are merged.
  std::size_t merged_tombstones = scaled(50'000);
  // A file of the counts ends at twice the size of its first frame, and this much more.
  std::size_t count_file_bytes = scaled(256 * kKib);
  // A longer file has more of the values that its records replace. A save may exceed both limits.
  std::size_t history_file_bytes = scaled(256 * kMib);
  std::size_t history_file_blocks = scaled(1024, 32);
  // A block of the history ends at this many bytes of values, or of keys and their numbers.
  std::size_t history_block_bytes = scaled(2 * kMib);
  std::size_t history_block_key_bytes = scaled(256 * kKib, 512);
  std::size_t history_frame_bytes = scaled(32 * kKib, 64);  // of short values
  // A file remembers the places of this many long values, for the records that replace them.
  std::size_t history_places = scaled(65'536, 16);
  std::size_t history_cache_bytes = scaled(4 * kMib);  // of the frames that were read last
  // A slow disk must not have the log wait for more of the history than this.
  std::size_t history_sync_bytes = scaled(2 * kMib);
  std::size_t log_segment_bytes = scaled(16 * kMib, 4 * kMib);  // holds the longest command

  // ---- replica: replica::Limits explains the first five ----
  std::size_t work_per_turn = scaled(8 * kMib);
  std::size_t backlog_commands = scaled(8192, 4);
  std::size_t backlog_bytes = scaled(64 * kMib);
  std::size_t unsaved_commands = scaled(200'000);
  std::size_t unsaved_bytes = scaled(32 * kMib);
  // One write may wake thousands of watches. After this much kv::EventPage::work, the rest wait for
  // the next turn.
  std::size_t watch_work_per_turn = scaled(4 * kMib);
  std::size_t old_log_bytes = scaled(8192 * kMib);  // that usually stay for lagging replicas

  // ---- transfer ----
  // A page of the hash that replicas compare takes about 0.2 ms.
  std::size_t hashed_page_keys = scaled(500, 50);
  std::size_t hashed_page_bytes = scaled(256 * kKib, 16 * kKib);
  std::size_t state_part_bytes = scaled(kMib, 64 * kKib);  // that a receiver asks for at once
};

// Divides the thresholds of the whole process while it lives. For tests. Make it before the first
// store and its threads, and destroy it after the last one.
class ScaledThresholds {
 public:
  explicit ScaledThresholds(std::size_t divisor)
      : before_(std::exchange(in_force, Thresholds{divisor})) {}
  ~ScaledThresholds() { in_force = before_; }
  ScaledThresholds(const ScaledThresholds&) = delete;
  ScaledThresholds& operator=(const ScaledThresholds&) = delete;

 private:
  friend const Thresholds& thresholds();

  static inline constinit Thresholds in_force;
  const Thresholds before_;
};

// For any thread.
inline const Thresholds& thresholds() { return ScaledThresholds::in_force; }

// The free bytes that puts must leave beside a state of this size.
inline std::uint64_t disk_reserve_for(std::uint64_t state_bytes) {
  const double growth =
      static_cast<double>(state_bytes) / static_cast<double>(thresholds().large_state_bytes);
  return static_cast<std::uint64_t>(std::max(growth, 1.0) * kDiskReserve);
}
// The history leaves so many reserves free, and thus goes long before a put is refused.
constexpr std::uint64_t kReservesBesideHistory = 4;

}  // namespace rkv
