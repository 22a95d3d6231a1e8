#pragma once

#include <rocksdb/db.h>

#include <memory>
#include <string>

namespace rkv::storage {

enum class OpenFor { kReading, kWriting };

// Opens a database with every supported version of RocksDB. Older ones hand out a raw pointer, and
// newer ones only a unique_ptr. `Database` is rocksdb::DB: only a template can ask which form it
// has. `database` must be null, and stays so after a failure.
template <typename Database>
rocksdb::Status open_rocksdb(const rocksdb::Options& options, const std::string& folder,
                             OpenFor purpose, std::unique_ptr<Database>& database) {
  const auto open_into = [&](auto* result) {
    return purpose == OpenFor::kReading ? Database::OpenForReadOnly(options, folder, result)
                                        : Database::Open(options, folder, result);
  };
  if constexpr (requires { Database::OpenForReadOnly(options, folder, &database); }) {
    return open_into(&database);
  } else {
    Database* opened = nullptr;
    rocksdb::Status status = open_into(&opened);
    database.reset(opened);
    return status;
  }
}

}  // namespace rkv::storage
