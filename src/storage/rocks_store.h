#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "kv/changes.h"
#include "kv/scan.h"
#include "kv/store.h"
#include "storage/change_parts.h"
#include "storage/pinned_states.h"
#include "storage/rocks_database.h"
#include "storage/table.h"
#include "storage/task_thread.h"

namespace rocksdb {
class Env;
}  // namespace rocksdb

namespace rkv::storage {

class RocksHasher;
class RocksWriter;

// A store on disk. An ordered table in memory takes every change and answers every read at once.
// RocksDB keeps the written changes on disk, in the format of FORMAT.txt. Each write has only the
// last change of each key and the position that they lead to, and is atomic. The store's own
// threads write and hash. All its functions are called on one thread, the loop's. Changes that are
// applied but not yet written are in memory twice, with every change of a key; the caller must
// limit them.
class RocksStore final : public kv::Store {
 public:
  struct Options {
    std::string directory;
    bool create = false;  // create the directory, or an empty state in it, if missing
    // May differ between two openings of the same directory.
    Durability durability = Durability::kWriteAheadLog;
    std::uint64_t table_seed = 0;  // see Table; must be random if clients choose the keys
    // Runs a task on the loop's thread, later. Called from threads of the store until it is
    // destroyed.
    std::function<void(std::function<void()> task)> post;
    // Runs once, on a thread of the store, if a write or a sync failed, or if the data is damaged.
    // It should end the process: the content of the disk is unknown, and a sync must never be
    // retried. If it returns, the store reports no more changes as durable.
    std::function<void(const Status& failure)> fatal;
    // Gets the time of each write with its sync, on a thread of the store. May be empty.
    std::function<void(Duration took)> synced;
    rocksdb::Env* env = nullptr;  // for tests; null: the operating system's
    bool is_read_only = false;    // no file changes; apply() works, but nothing may be written
  };
  // Reads the whole state into memory. Fails with kUnavailable if the directory has no state and
  // `create` is false, or if another process uses it. Fails with kInternal if the state is damaged.
  static Result<std::unique_ptr<RocksStore>> open(const Options& options);
  // Finishes the requested writes. Tasks that it posted may run later, but do nothing.
  ~RocksStore() override;
  RocksStore(const RocksStore&) = delete;
  RocksStore& operator=(const RocksStore&) = delete;

  // Facts that the replica keeps about itself, by name; nothing if the name has no value. These
  // functions block on the disk, so call them only before the loop runs. A value is durable when
  // put_metadata() returns.
  Result<std::optional<std::string>> metadata(std::string_view name);
  Status put_metadata(std::string_view name, std::string_view value);
  // The same while the loop runs. `done` runs on the loop's thread, once the value is durable.
  // Values of one name become durable in the order of the calls.
  void put_metadata(std::string name, std::string value, std::function<void()> done);

  void get(std::string_view key, GetDone done) override;
  void get_head(std::string_view key, GetDone done) override;
  std::optional<std::size_t> find_value_size(std::string_view key) const override;
  void scan(const kv::Scan& scan, ScanDone done) override;
  Position pin() override;
  void unpin(Position at) override { pinned_->unpin(at); }
  void release_up_to(Position at, std::string_view bound, bool reverse) override {
    pinned_->release_up_to(at, bound, reverse);
  }
  // Also true if the disk has room for no more deletes, and some are not written yet.
  bool wants_write() const override;
  Room room() const override;
  void apply(Position position, std::vector<kv::Change> changes, kv::OtherChanges others) override;
  // Applies a position without changes of entries, which may be any one above applied().
  void skip_to(Position position, kv::OtherChanges others);
  void visit_replies(ReplyVisitor visitor) const override;
  std::uint64_t epoch() const override { return epoch_; }
  const MembersAt& members() const override { return members_; }
  const kv::Coordination& coordination() const override { return coordination_; }
  void keep_history(std::size_t bytes_max) override { coordination_.keep_history(bytes_max); }
  kv::EventPage events(const kv::EventQuery& query) const override;
  void freeze() override;
  void write_frozen() override;
  void set_durable_listener(DurableListener listener) override;
  void hash(HashDone done) override;
  Position applied() const override { return applied_; }
  Position durable() const override { return durable_; }
  std::uint64_t keys() const override { return table_.size(); }
  std::uint64_t bytes() const override { return table_.bytes(); }
  // The state on disk, for copies of it.
  RocksDatabase& database() { return *database_; }
  // The most bytes that the store still has to write to make all applied changes durable.
  std::uint64_t unwritten_bytes() const;

 private:
  RocksStore(const Options& options, std::unique_ptr<RocksDatabase> database,
             RocksDatabase::Content content);
  void apply(const kv::ReplyChange& change);
  void count_deletes(Position position, const std::vector<kv::Change>& changes);
  void become_durable(Position position);
  void begin_hash();
  void finish_hash(const kv::StateHash& hash);

  const std::function<void(std::function<void()>)> post_;
  Table table_;
  kv::Entry spare_entry_;  // whose memory get() uses again
  std::map<kv::ReplyId, kv::Reply> replies_;
  std::uint64_t epoch_;
  MembersAt members_;
  kv::Coordination coordination_;
  Position applied_;
  ChangeParts unfrozen_;  // changes applied since the last freeze()
  ChangeParts frozen_;    // changes before it, since the last write_frozen()
  Position durable_;
  // The positions above durable_ that remove keys, and the bytes that this takes on disk.
  std::deque<std::pair<Position, std::uint64_t>> unwritten_deletes_;
  std::uint64_t unwritten_delete_bytes_ = 0;  // their sum
  DurableListener listener_;
  std::vector<HashDone> hash_waiting_;    // for the next hash
  std::vector<HashDone> hash_under_way_;  // for the one that was begun
  // Posted tasks hold this weakly: none runs after the store is gone.
  std::shared_ptr<bool> alive_;
  const std::unique_ptr<RocksDatabase> database_;
  std::unique_ptr<RocksWriter> writer_;
  std::unique_ptr<RocksHasher> hasher_;
  std::unique_ptr<PinnedStates> pinned_;
  bool has_metadata_failed_ = false;  // only metadata_writer_ uses it
  TaskThread metadata_writer_;        // each write of metadata waits for the disk
};

}  // namespace rkv::storage
