#pragma once

#include <cstddef>
#include <cstdio>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "base/status.h"

namespace rkv::cli {

// The folder for large temporary files: TMPDIR, or else /var/tmp, because /tmp is often in memory.
std::string spool_folder();

// Records that are first all written, and then read once, in their order. What does not fit the
// memory goes to a file without a name in spool_folder(). Its failures are kInternal.
class Spool {
 public:
  static constexpr std::size_t kMemoryBytes = std::size_t{8} << 20;

  Status write(std::string record);
  // Nothing at the end. A write that has failed late fails the first read.
  Result<std::optional<std::string>> read();

 private:
  std::deque<std::string> in_memory_;  // the first records
  std::size_t written_bytes_ = 0;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, std::fclose};
  bool is_rewound_ = false;
};

}  // namespace rkv::cli
