#pragma once

#include <absl/functional/function_ref.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "model/kv/changes.h"
#include "store/cache/cached_store.h"
#include "store/cache/store.h"
#include "store/reclaim/disk_space.h"
#include "store/reclaim/reclaimer.h"
#include "store/rocks/rocks_changes.h"
#include "store/rocks/rocks_snapshots.h"
#include "store/rocks/store_limits.h"

namespace rocksdb {
class DB;
class Env;
class Iterator;
class Snapshot;
class Status;
class WriteBatch;
}  // namespace rocksdb

namespace rkv::storage {

// How writes become durable.
enum class Durability {
  // Every write goes to RocksDB's write-ahead log and is synced there: many small writes.
  kWriteAheadLog,
  // Every write bypasses that log and goes into its own table file. For few large writes, which
  // another log keeps until then.
  kFlush,
};

// A RocksDB database in the format of FORMAT.txt. Every call blocks on the disk. Thread-safe.
// A call that meets damage fails with Cause::kStateDamaged.
class RocksDatabase {
 public:
  struct Options {
    std::string directory;
    bool create = false;
    Durability durability = Durability::kWriteAheadLog;
    rocksdb::Env* env = nullptr;  // null: the operating system's
    bool compacts = true;         // false: for a database that is opened only for a moment
    bool is_read_only = false;    // no file changes, and every write fails; not with `compacts`
    std::size_t block_cache_bytes = std::size_t{8} << 20;
    std::size_t open_files_max = StoreLimits().open_files_max;
  };
  // Fails with kUnavailable if there is no database and `create` is false, or if another process
  // has it open. Fails with kInternal if it is damaged, or after a disk error.
  static Result<std::unique_ptr<RocksDatabase>> open(const Options& options);
  ~RocksDatabase();
  RocksDatabase(const RocksDatabase&) = delete;
  RocksDatabase& operator=(const RocksDatabase&) = delete;

  // `handler` is called once, if RocksDB fails in its background work: on any thread, possibly
  // before this returns. It must not call the database. An empty handler removes the present one.
  using FailureHandler = std::function<void(const Status& failure)>;
  void set_failure_handler(FailureHandler handler);

  // True if the disk has room for these changes and still enough for a start afterwards. Without
  // room write() could fail, and then only a restart helps.
  bool has_room_for(const RocksChanges& changes) const;

  // Whether the disk has no room for more than the state itself.
  bool is_nearly_full() const;
  // Cheap, and up to a tenth of a second old.
  std::uint64_t file_bytes() const { return space_.file_bytes(); }
  std::uint64_t free_bytes() const { return space_.recent_free_bytes(); }
  std::uint64_t reserve() const { return space_.reserve(); }
  // How long the next write should wait, because merges lag. Each table that waits for its merge
  // costs every read of a key.
  std::chrono::milliseconds write_delay() const;
  // Whether it should wait even longer, for the end of a merge.
  bool is_stalled() const;
  // See Reclaimer::is_reclaiming().
  bool is_reclaiming() const { return reclaimer_ && reclaimer_->is_reclaiming(); }

  // Takes a step of the Reclaimer. If the disk is nearly full, it drops all snapshots first.
  // Returns the time until the next call. Only for the thread that calls write(). `state_bytes`:
  // that of the changes that were written last.
  std::chrono::milliseconds make_room(std::uint64_t state_bytes);
  // See Reclaimer::defragment(). For the same thread.
  std::optional<Status> defragment() {
    return reclaimer_ ? reclaimer_->defragment() : Status::invalid("the state is read-only");
  }

  // Writes the last change of each key and reply, and their position, atomically. `changes` must
  // not be empty. All is durable when this returns success. After a failure the content of the disk
  // is unknown, and the database must not be used any more.
  Status write(RocksChanges changes);

  // Earlier states, for listings.
  RocksSnapshots& snapshots() { return *snapshots_; }

  struct Content : kv::CachedStore::Content {
    using kv::CachedStore::Content::Content;
    std::map<kv::ReplyId, kv::Reply> replies;
  };
  // Reads what a start needs. If `memory` evicts, it leaves out the entries of a large state, as
  // FORMAT.txt describes. Fails on the first record that does not match that page.
  Result<Content> load(std::uint64_t table_seed, const kv::CachedStore::Memory& memory);
  // Nothing if there is no such key.
  Result<std::optional<kv::Entry>> read_entry(std::string_view key);

  // Hashes the present state. It asks `goes_on` before each entry; after a no, the result is empty.
  Result<std::optional<kv::StateHash>> hash(absl::FunctionRef<bool()> goes_on);

  Result<std::optional<std::string>> metadata(std::string_view name);
  // The value is durable when this returns success, with either kind of Durability. Not for the
  // names that write() uses itself: see FORMAT.txt.
  Status put_metadata(std::string_view name, std::string_view value);
  // Everything that a replica knows of itself: all metadata but that of write().
  using OwnMetadata = std::map<std::string, std::string>;
  Result<OwnMetadata> own_metadata();
  // Replaces it, atomically and durably.
  Status replace_own_metadata(const OwnMetadata& values);

  // The position of the last complete write.
  Result<Position> position();
  // The name of a table, a file of large values or a list of them that is gone; empty: none is.
  std::string lost_file();
  bool has_lost_write_ahead_log();
  // Writes what only the write-ahead log has into a table, and begins a new log. kUnavailable: the
  // disk has no room for that.
  Status flush();

  // Makes a folder with the state at this position or a later one, as a database that can be
  // opened. Its tables are further names of the files of this one. The folder must not exist, and
  // must be on the same disk. kUnavailable: that disk is nearly full.
  Status make_copy(const std::string& folder);

 private:
  class Listener;
  using TakeRecord = absl::FunctionRef<Status(std::string_view key, std::string_view record)>;

  RocksDatabase(const Options& options, rocksdb::Env* env, std::shared_ptr<Listener> listener);
  std::string place_of(std::string_view what) const;
  Status failure(std::string_view what, const rocksdb::Status& status) const;
  Status failure(std::string_view what, const std::string& reason) const;
  Status load_head(Content& content, std::optional<kv::Summary>& summary);
  Status visit_range(const kv::Range& range, TakeRecord take);
  Status load_records(char prefix, TakeRecord take);
  Status load_entry(std::string_view key, std::string_view record, std::size_t bytes_max,
                    Content& content) const;
  Status load_leased_key(std::string_view key, Content& content) const;
  Status check_kinds();
  Status load_reply(std::string_view key, std::string_view record, Content& content) const;
  Result<std::uint64_t> read_number(std::string_view name, const rocksdb::Snapshot* snapshot);

  const std::string directory_;
  const Durability durability_;
  const std::shared_ptr<Listener> listener_;
  DiskSpace space_;
  std::unique_ptr<rocksdb::WriteBatch> batch_;  // of the last write(), if that was a large one
  std::unique_ptr<rocksdb::DB> db_;
  std::unique_ptr<RocksSnapshots> snapshots_;  // of db_
  std::optional<Reclaimer> reclaimer_;         // the same; only if it compacts
};

}  // namespace rkv::storage
