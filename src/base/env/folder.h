#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rkv::env {

// A folder of files that grow at their end, for the threads of a store. Unlike those of Disk, its
// calls block, and a failure does not make later calls fail. One thread changes the files, and any
// thread may read them. The first write makes the folder.
class Folder {
 public:
  virtual ~Folder() = default;

  struct File {
    std::string name;
    std::uint64_t size = 0;
    std::uint64_t modified_s = 0;  // since 1970
  };
  // In no order. Empty if the folder is missing or cannot be read.
  virtual std::vector<File> list() const = 0;
  // Fewer bytes if the file ends before, and none if it is missing.
  virtual Result<std::string> read(const std::string& name, std::uint64_t offset,
                                   std::size_t size) const = 0;
  // Replaces all from `offset` on, which must be within the file or at its end. Offset 0 creates a
  // missing file. The bytes and the name are durable on return. After a crash or a failure, only
  // the bytes before `offset` are known.
  virtual Status write(const std::string& name, std::uint64_t offset, std::string_view bytes) = 0;
  // A crash may bring the file back.
  virtual void remove(const std::string& name) = 0;
  // Makes all removals so far durable.
  virtual Status sync() = 0;
  // No file may have the new name. It is durable on return.
  virtual Status rename(const std::string& from, const std::string& to) = 0;

  // Of the disk, in bytes.
  struct Space {
    std::uint64_t capacity = 0;
    std::uint64_t free = 0;
  };
  virtual Space space() const = 0;
  // For messages.
  virtual std::string path() const = 0;
};

}  // namespace rkv::env
