#pragma once

#include <rocksdb/options.h>
#include <cstddef>

namespace rkv::storage {

// The settings of a state's database. They fix the format of its files (FORMAT.txt), so that every
// supported version of RocksDB writes what every other one reads.
rocksdb::Options database_options(std::size_t block_cache_bytes = std::size_t{8} << 20);

// The options of a scan. The scan fails at any block that it cannot read, and leaves the block
// cache as it is.
rocksdb::ReadOptions scan_options();

}  // namespace rkv::storage
