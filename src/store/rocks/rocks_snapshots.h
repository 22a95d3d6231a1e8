#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "base/ids.h"
#include "base/status.h"
#include "store/cache/disk_page.h"

namespace rocksdb {
class DB;
class ManagedSnapshot;
}  // namespace rocksdb

namespace rkv::storage {

// Earlier states that a database keeps for listings. While there are any, RocksDB does not free the
// disk space of entries that were overwritten or removed since the earliest one. Thread-safe.
class RocksSnapshots {
 public:
  // `database` must outlive the object.
  explicit RocksSnapshots(rocksdb::DB& database) : database_(database) {}

  // Keeps the present state of the database, which must have this position.
  void keep(Position at);
  void drop(Position at);
  void drop_all();

  // kv::read_page() with the state that is kept for the listed position, or else with the present
  // one. Blocks on the disk.
  Result<std::optional<kv::ScanPage>> read_page(const kv::PageRequest& request,
                                                kv::SavedHistory& history);
  // The keys of the database among which a page has last passed very many tombstones, once.
  std::optional<kv::Range> take_littered();

 private:
  // A state that is dropped while it is read goes when the page is complete.
  using Snapshot = std::shared_ptr<rocksdb::ManagedSnapshot>;
  Snapshot find(Position at) const;

  rocksdb::DB& database_;
  mutable std::mutex mutex_;
  // Under mutex_:
  std::map<Position, Snapshot> snapshots_;
  std::optional<kv::Range> littered_;
};

}  // namespace rkv::storage
