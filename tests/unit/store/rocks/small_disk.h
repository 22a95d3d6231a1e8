#pragma once

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace rkv::storage {

// A disk for RocksDB that has room for a given number of bytes. All files that it writes count.
class SmallDisk final : public rocksdb::FileSystemWrapper {
 public:
  explicit SmallDisk(std::uint64_t size);
  const char* Name() const override { return "SmallDisk"; }

  // The free bytes when there were fewest of them, since the last resize().
  std::uint64_t least_free() const;
  // Changes the size so that this many bytes are free.
  void resize(std::uint64_t free);

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus GetFreeSpace(const std::string& path, const rocksdb::IOOptions& options,
                                 std::uint64_t* free, rocksdb::IODebugContext* debug) override;

 private:
  class File;
  rocksdb::IOStatus append(const std::string& name, std::uint64_t size);

  mutable std::mutex mutex_;
  std::map<std::string, std::uint64_t> files_;  // their sizes
  std::uint64_t free_;
  std::uint64_t least_free_;
};

}  // namespace rkv::storage
