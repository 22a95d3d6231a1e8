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
#include "os/posix/task_thread.h"
#include "store/cache/cached_store.h"
#include "store/files/count_files.h"
#include "store/files/history_files.h"
#include "store/files/posix_folder.h"
#include "store/rocks/change_parts.h"
#include "store/rocks/rocks_database.h"
#include "store/rocks/rocks_reader.h"
#include "store/rocks/store_limits.h"

namespace rocksdb {
class Env;
}  // namespace rocksdb

namespace rkv::storage {

class RocksHasher;
class RocksWriter;

// A store on disk. RocksDB has the whole state, in the format of FORMAT.txt. The history and the
// counts have files of their own. Each write has only the last change of each key and the position
// that they lead to, and is atomic. The store's own threads read, write and hash. All its functions
// are called on one thread, the loop's. Changes that are applied but not yet written are in memory
// twice, with every change of a key; the caller must limit them.
class RocksStore final : public kv::CachedStore {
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
    // Gets a line about a loss of history or a jump of the clock, on any thread. May be empty.
    std::function<void(const std::string& line)> warn;
    // Whether entries may leave the memory; it may read metadata to decide. Empty: they may not.
    std::function<bool(RocksDatabase& database)> evicts;
    StoreLimits limits;
    rocksdb::Env* env = nullptr;  // for tests; null: the operating system's
    bool is_read_only = false;    // no file changes; apply() works, but nothing may be written
  };
  // See RocksDatabase::load(). Fails with kUnavailable if the directory has no state and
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

  // Reads the counts of the state, and from now on saves them with it. Without this, each start
  // builds them anew. Call it once, before the first write: it blocks on the disk.
  void keep_counts(const ClusterId& cluster);

  // Also true if the disk has room for no more deletes, and some are not written yet.
  bool wants_write() const override;
  Duration history_age(Position oldest) const override;
  Result<bool> purge(const kv::Purge& purge) override;
  Room room() const override;
  void apply(Position position, std::vector<kv::Change> changes, kv::OtherChanges others) override;
  // Applies a position without changes of entries, which may be any one above applied().
  void skip_to(Position position, const kv::OtherChanges& others);
  void visit_replies(ReplyVisitor visitor) const override;
  void freeze() override;
  void write_frozen() override;
  void hash(HashDone done, CallerProbe caller = {}) override;
  // The state on disk, for copies of it.
  RocksDatabase& database() { return *database_; }
  std::uint64_t history_disk_bytes() const { return history_.bytes(); }
  // See HistoryFiles::drop_removed_files(). It blocks, and is for any thread.
  std::string drop_removed_history() { return history_.drop_removed_files(); }
  // How long the reads of single keys from disk have taken.
  LatencyCounts read_times() const { return reader_->entry_times(); }
  // The most bytes that the store still has to write to make all applied changes durable.
  std::uint64_t unwritten_bytes() const;

 private:
  RocksStore(const Options& options, std::unique_ptr<RocksDatabase> database,
             RocksDatabase::Content& content, const Memory& memory);
  void read_entry(const std::string& key,
                  std::function<void(const std::optional<kv::Entry>&)> done) override {
    reader_->read_entry(key, std::move(done));
  }
  void read_page(kv::PageRequest request,
                 std::function<void(std::optional<kv::ScanPage>)> done) override {
    reader_->read_page(std::move(request), std::move(done));
  }
  void read_history(const kv::EventQuery& query, Position last,
                    std::function<void(std::optional<kv::EventPage>)> done) override;
  void read_saved_times(const kv::TimeQuery& query,
                        std::function<void(kv::TimeSpans)> done) override {
    reader_->read_times(query, std::move(done));
  }
  Position open_history(bool is_wanted, kv::HistoryClock::Saved& saved) override;
  std::uint64_t history_room() const override { return history_.room(); }
  void expire_history(Position last) override { history_.expire(last); }
  void save_jumps(const kv::ClockJumps& jumps, const std::string& warning) override;
  std::uint64_t clock_s() const override;
  std::uint64_t steady_s() const override;
  void drop_kept_state(Position at) override { reader_->drop_kept_state(at); }
  void note_lease(std::string_view key, kv::LeaseId from, kv::LeaseId to) override;

  // Runs the task on the loop's thread, unless the store is gone by then.
  void post(std::function<void()> task) const;
  void apply_at(Position position, const std::vector<kv::Change>& changes,
                const kv::OtherChanges& others);
  void close_part();
  void note_all_leased_keys();
  void apply(const kv::ReplyChange& change);
  void count_deletes(Position position, const std::vector<kv::Change>& changes);
  bool removes_much() const;
  void finish_write(Position position);
  void follow_history();
  Position history_from(Position saved) const;

  const std::function<void(std::function<void()>)> post_;
  const std::function<void(const std::string& line)> warn_;
  std::map<kv::ReplyId, kv::Reply> replies_;
  bool notes_leased_keys_;  // the state has kLevel050, or a higher one
  ChangeParts unfrozen_;    // changes applied since the last freeze()
  ChangeParts frozen_;      // changes before it, since the last write_frozen()
  // The positions above durable() that remove keys, and the bytes that this takes on disk.
  std::deque<std::pair<Position, std::uint64_t>> unwritten_deletes_;
  std::uint64_t unwritten_delete_bytes_ = 0;  // their sum
  // Posted tasks hold this weakly: none runs after the store is gone.
  std::shared_ptr<bool> alive_;
  const std::unique_ptr<RocksDatabase> database_;
  PosixFolder history_folder_;
  HistoryFiles history_;
  PosixFolder count_folder_;
  CountFiles count_files_{count_folder_};
  std::unique_ptr<RocksWriter> writer_;
  std::unique_ptr<RocksHasher> hasher_;
  std::unique_ptr<RocksReader> reader_;
  bool has_metadata_failed_ = false;   // only metadata_writer_ uses it
  posix::TaskThread metadata_writer_;  // each write of metadata waits for the disk
};

}  // namespace rkv::storage
