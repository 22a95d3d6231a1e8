#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "storage/disk_space.h"

namespace rocksdb {
class CompactionFilterFactory;
class DB;
}  // namespace rocksdb

namespace rkv::storage {

class DeadTables;

// The bytes that the database has in its write-ahead log, and has yet to write into a table.
std::uint64_t unflushed_bytes(rocksdb::DB& database);

// Frees the space of deleted and overwritten values on a nearly full disk, where RocksDB's own
// compactions have no room. It takes only steps whose new files fit, and that are worth their
// writes. For the thread that writes the entries.
class Reclaimer {
 public:
  // The least time between two steps.
  static constexpr std::chrono::milliseconds kInterval{500};

  // `space` must outlive the object.
  explicit Reclaimer(DiskSpace& space);

  // For the options of the database.
  std::shared_ptr<rocksdb::CompactionFilterFactory> filters() const;

  // Takes the next step, if one is due. Blocks until it is done. A failure changes nothing.
  // `state_bytes`: an upper limit for the records of the entries that the database has now.
  void step(rocksdb::DB& database, std::uint64_t state_bytes);

 private:
  bool flush(rocksdb::DB& database);
  void shrink_tables(rocksdb::DB& database, std::uint64_t state_bytes);
  void remove_dead_tables(rocksdb::DB& database);
  void shrink_value_files(rocksdb::DB& database);
  void compact(rocksdb::DB& database, double copied_share);

  DiskSpace& space_;
  const std::shared_ptr<DeadTables> dead_tables_;
  std::chrono::steady_clock::time_point next_step_;
  // The least by which the stored records have exceeded the state since the tables were last
  // merged. Any further excess is garbage. Compression can make it negative.
  std::optional<std::int64_t> least_excess_;
  std::uint64_t largest_state_ = UINT64_MAX;  // bytes, since the last search for dead tables
  std::uint64_t copied_at_bytes_ = 0;  // the size of all files before large values were last copied
};

}  // namespace rkv::storage
