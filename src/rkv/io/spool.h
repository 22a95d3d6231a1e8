#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv::cli {

// The folder for large temporary files: TMPDIR, or else /var/tmp, because /tmp is often in memory.
std::string spool_folder();

// A sequence of records, each with its size and its CRC-32C. What does not fit the memory goes to a
// file without a name in spool_folder(). Failures of that file are kInternal.
class Spool {
 public:
  static constexpr std::size_t kMemoryBytes = std::size_t{10} << 20;
  static constexpr std::size_t kRecordBytesMax = std::size_t{16} << 20;

  // A write fails if it would leave less than `free_bytes` on the disk.
  explicit Spool(std::uint64_t free_bytes = 0) : free_bytes_(free_bytes) {}
  ~Spool();
  Spool(const Spool&) = delete;
  Spool& operator=(const Spool&) = delete;

  Status write(std::string_view record);
  // The offset of the next record.
  std::uint64_t end() const { return file_size_ + unwritten_.size(); }
  // Reads the record at `offset`, and moves that behind it. kInvalid if it is damaged or cut off.
  Result<std::string> read(std::uint64_t& offset) const;

  // Makes all records durable in a new file of mode 600 in spool_folder(), whose name begins with
  // `stem`. Later records go there at once. After a failure the records can still be read.
  Status keep(std::string_view stem);
  // Takes such a file; call it first. kDenied unless this user owns it, and alone may write it.
  Status open(const std::string& path);
  // The next record replaces those of that file from this offset on.
  void rewind_to(std::uint64_t offset) { file_size_ = offset; }
  // Absolute. Empty while there is no such file.
  const std::string& path() const { return path_; }

 private:
  Status flush();
  bool copy_to(const std::string& path);

  const std::uint64_t free_bytes_;
  int file_ = -1;
  std::uint64_t file_size_ = 0;
  std::string unwritten_;  // whole records behind those of the file
  std::string path_;
};

}  // namespace rkv::cli
