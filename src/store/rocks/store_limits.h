#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.h"

namespace rkv::storage {

// The memory and the disk that a store may use, in bytes.
struct StoreLimits {
  std::size_t cache_bytes = SIZE_MAX;                    // entries and leases, if it evicts
  std::size_t all_keys_bytes = SIZE_MAX;                 // the same, if it does not
  std::size_t block_cache_bytes = std::size_t{8} << 20;  // RocksDB's indexes, filters and blocks
  std::uint64_t history_disk_bytes = 0;
  Duration history_age = {};
  std::size_t open_files_max = 256;  // descriptors that RocksDB may hold
  bool keeps_compacted = true;       // the history stays on disk after a compaction
};

}  // namespace rkv::storage
