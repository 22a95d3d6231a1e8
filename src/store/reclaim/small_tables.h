#pragma once

#include <cstdint>

namespace rocksdb {
class DB;
}  // namespace rocksdb

namespace rkv::storage {

// Bytes of the tables that one call merges: room for as many is needed meanwhile.
constexpr std::uint64_t kSmallTablesMax = 4U << 20U;

std::uint64_t tables_of_level_0(rocksdb::DB& database);

// Merges successive tables of level 0 with each other if they are many and small. RocksDB itself
// merges them with the next level only, for which a nearly full disk has no room. So tables would
// gather, and a start would have to open them all. Blocks until that is done. A failure changes
// nothing, and the next call tries again.
void merge_small_tables(rocksdb::DB& database);

}  // namespace rkv::storage
