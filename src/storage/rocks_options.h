#pragma once

#include <rocksdb/options.h>

namespace rkv::storage {

// The settings of a state's database. They fix the format of its files (FORMAT.txt), so that every
// supported version of RocksDB writes what every other one reads.
rocksdb::Options database_options();

}  // namespace rkv::storage
