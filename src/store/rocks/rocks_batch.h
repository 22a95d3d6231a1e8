#pragma once

#include <rocksdb/write_batch.h>

#include <cstdint>

#include "store/rocks/rocks_changes.h"

namespace rkv::storage {

// The last change of each record, and the position, in the order of the database's keys. Replaces
// the content of `batch`, and uses its memory if that is enough.
void fill_batch(const RocksChanges& changes, rocksdb::WriteBatch& batch);

// About the bytes that this batch takes on disk. Slower than RocksChanges::size(), and lower.
std::uint64_t size_on_disk(const RocksChanges& changes);

}  // namespace rkv::storage
