#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "store/reclaim/file_layout.h"

namespace rocksdb {
class DB;
class Env;
class SstFileManager;
}  // namespace rocksdb

namespace rkv::storage {

// The share of the files of large values, the oldest first, that a compaction may copy. `room` is
// the free bytes for compactions, and `file_bytes` the size of all files. If space is scarce, the
// oldest files may take a quarter of it. Every later run of as many files must fit into half of it:
// a compaction may remove the oldest files, and the next one begins with the same share.
double share_to_copy(const std::vector<ValueFile>& files, std::uint64_t room,
                     std::uint64_t file_bytes);

// The space on the disk of a RocksDB database. A compaction writes new files before it removes the
// old ones, so it may run only if there is space for both. FORMAT.txt lists the reserves.
class DiskSpace {
 public:
  // The bytes that every write of the database leaves free: for small merges and the next start.
  static constexpr std::uint64_t kFloor = std::uint64_t{12} << 20U;

  // `env` must outlive the object.
  DiskSpace(std::string directory, rocksdb::Env* env);

  // For the options of the database, which reports its files to it.
  const std::shared_ptr<rocksdb::SstFileManager>& files() const { return files_; }

  // These are thread-safe; all others are for one thread.
  std::uint64_t free_bytes() const;
  // Of the database's tables and files of large values.
  std::uint64_t file_bytes() const;
  // As free_bytes(), but up to a tenth of a second old. Cheap.
  std::uint64_t recent_free_bytes() const;
  // The free bytes above the floor.
  std::uint64_t room() const;
  // The free bytes that puts must leave. A large state needs room for its merges.
  std::uint64_t reserve() const;
  // Whether puts are refused, or soon will be.
  bool is_nearly_full() const;

  // Permits compactions that have space at present. RocksDB postpones the others. They copy large
  // values only while there is much garbage among these. Call it before each write, as a write may
  // start a compaction.
  void bound_compactions(rocksdb::DB& database);
  // Permits every compaction of tables until the next bound_compactions(). RocksDB's own bound
  // rests on what a compaction reads, which after deletes is far more than it writes.
  // They copy this share of the files of large values.
  void lift_bound(rocksdb::DB& database, double copied_share);
  // Later calls of bound_compactions() take this share; nothing: they choose one.
  void fix_copied_share(std::optional<double> share) { fixed_share_ = share; }

 private:
  using Clock = std::chrono::steady_clock;

  void set_copied_share(rocksdb::DB& database, double share);

  const std::string directory_;
  rocksdb::Env* const env_;
  const std::shared_ptr<rocksdb::SstFileManager> files_;
  mutable std::atomic<std::uint64_t> last_free_ = 0;
  mutable std::atomic<Clock::time_point> last_free_expires_ = Clock::time_point();
  std::optional<double> fixed_share_;
  double copied_share_ = 0;  // as the database has it
  std::vector<ValueFile> value_files_;
  std::uint64_t listed_at_bytes_ = 0;  // the size of all files when value_files_ was read
};

}  // namespace rkv::storage
