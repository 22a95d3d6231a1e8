#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace rocksdb {
class DB;
class Env;
class SstFileManager;
}  // namespace rocksdb

namespace rkv::storage {

// A file of large values, in bytes.
struct ValueFile {
  std::uint64_t live = 0;
  std::uint64_t garbage = 0;  // as far as compactions have found it
};
// The oldest file comes first. RocksDB copies large values in this order only.
std::vector<ValueFile> value_files(rocksdb::DB& database);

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
  bool is_nearly_full() const;

  // Permits compactions that have space at present. RocksDB postpones the others. They copy large
  // values only while there is much garbage among these. Call it before each write, as a write may
  // start a compaction.
  void bound_compactions(rocksdb::DB& database);
  // Permits every compaction of tables until the next bound_compactions(). RocksDB's own bound
  // rests on what a compaction reads, which after deletes is far more than it writes.
  void lift_bound(rocksdb::DB& database);

 private:
  using Clock = std::chrono::steady_clock;

  void set_copied_share(rocksdb::DB& database, const char* share);

  const std::string directory_;
  rocksdb::Env* const env_;
  const std::shared_ptr<rocksdb::SstFileManager> files_;
  mutable std::atomic<std::uint64_t> last_free_ = 0;
  mutable std::atomic<Clock::time_point> last_free_expires_ = Clock::time_point();
  const char* copied_share_;  // as the database has it
  std::vector<ValueFile> value_files_;
  std::uint64_t listed_at_bytes_ = 0;  // the size of all files when value_files_ was read
};

}  // namespace rkv::storage
