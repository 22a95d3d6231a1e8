#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace rocksdb {
class DB;
}

namespace rkv::storage {

// A table of RocksDB (an SST file). A later file has a higher number.
struct TableFile {
  std::string name;
  std::uint64_t number = 0;
  int level = 0;
  std::uint64_t bytes = 0;
  std::string first;  // its least and its greatest key
  std::string last;
  std::uint64_t records = 0;
  std::uint64_t deletes = 0;            // of the records
  std::uint64_t first_sequence = 0;     // RocksDB's number of its oldest record
  std::uint64_t last_sequence = 0;      // and of its newest
  std::uint64_t oldest_value_file = 0;  // that it refers to; 0: none
  bool is_being_compacted = false;
};

// A file of large values (a blob file). The sizes are in bytes.
struct ValueFile {
  std::uint64_t number = 0;
  std::uint64_t live = 0;
  std::uint64_t garbage = 0;  // as far as compactions have found it
};

// The files of a database at one moment.
struct FileLayout {
  static FileLayout of(rocksdb::DB& database);

  std::uint64_t table_bytes() const;
  std::uint64_t live_value_bytes() const;

  // A record shadows those of its key in later tables: level 0 comes first, from new to old.
  std::vector<TableFile> tables;
  std::vector<ValueFile> values;  // from old to new; RocksDB copies them in this order only
};

}  // namespace rkv::storage
