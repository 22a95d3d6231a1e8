#include "store/rocks/rocks_database.h"

#include <absl/functional/function_ref.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/listener.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <array>
#include <mutex>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/limits.h"
#include "base/thresholds.h"
#include "model/kv/state_hash.h"
#include "store/files/format.h"
#include "store/reclaim/shadow_filter.h"
#include "store/reclaim/small_tables.h"
#include "store/rocks/rocks_batch.h"
#include "store/rocks/rocks_failure.h"
#include "store/rocks/rocks_open.h"
#include "store/rocks/rocks_options.h"

namespace rkv::storage {
namespace {

// Writes slow down, and then wait, when level 0 has this many tables.
constexpr std::uint64_t kTablesBeforeDelay = 24;
constexpr std::uint64_t kTablesBeforeStall = 64;

rocksdb::Slice slice(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

// Makes the name of a new directory durable by syncing its parent. RocksDB syncs only its own
// directory.
rocksdb::Status sync_parent(rocksdb::Env* env, std::string directory) {
  while (directory.size() > 1 && directory.back() == '/') directory.pop_back();
  const std::size_t slash = directory.rfind('/');
  std::string parent = ".";
  if (slash != std::string::npos) parent = slash == 0 ? "/" : directory.substr(0, slash);
  std::unique_ptr<rocksdb::Directory> handle;
  const rocksdb::Status status = env->NewDirectory(parent, &handle);
  return status.ok() ? handle->Fsync() : status;
}

Status open_failure(const std::string& directory, const rocksdb::Status& status) {
  if (status.IsIOError() && status.ToString().contains("/LOCK")) {
    return Status::unavailable("data directory " + directory + " is in use by another process (" +
                               one_line(status) + ")");
  }
  if (status.IsCorruption()) {
    return Status::internal("data directory " + directory + " is damaged: " + one_line(status));
  }
  return Status::internal("cannot open data directory " + directory + ": " + one_line(status));
}

// Whether write() itself writes this metadata.
bool is_of_state(std::string_view name) {
  return name == kPositionName || name == kEpochName || name == kMembersName ||
         name == kMarksName || name == kSummaryName;
}

Status visit_leases(rocksdb::Iterator& records,
                    absl::FunctionRef<void(const kv::LeaseChange&)> visit) {
  const rocksdb::Slice prefix(&kLeasePrefix, 1);
  for (records.Seek(prefix); records.Valid() && records.key().starts_with(prefix); records.Next()) {
    const Result<kv::LeaseChange> lease =
        decode_lease(records.key().ToStringView().substr(1), records.value().ToStringView());
    if (!lease.ok()) return bad_record("a lease", lease.status());
    visit(lease.value());
  }
  return records.status().ok() ? Status() : failure_of("cannot read", records.status());
}

}  // namespace

// Reports failures of RocksDB's own flushes and compactions. After these RocksDB would continue
// read-only, or retry, but this program must end.
class RocksDatabase::Listener final : public rocksdb::EventListener {
 public:
  void set_handler(FailureHandler handler) {
    const std::lock_guard lock(mutex_);
    handler_ = std::move(handler);
    report();
  }

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override {
    // A compaction without room leaves the files unchanged and is retried later.
    if (reason == rocksdb::BackgroundErrorReason::kCompaction && status->IsNoSpace()) {
      *status = rocksdb::Status::OK();
      return;
    }
    const std::lock_guard lock(mutex_);
    if (!failure_.ok()) return;
    failure_ = failure_of("RocksDB failed in the background", *status);
    report();
  }

 private:
  void report() {
    if (failure_.ok() || !handler_ || is_reported_) return;
    is_reported_ = true;
    handler_(failure_);
  }

  std::mutex mutex_;
  FailureHandler handler_;
  Status failure_;
  bool is_reported_ = false;
};

Result<std::unique_ptr<RocksDatabase>> RocksDatabase::open(const Options& options) {
  const std::string& directory = options.directory;
  rocksdb::Env* const env = options.env == nullptr ? rocksdb::Env::Default() : options.env;
  const bool exists = env->FileExists(directory + "/CURRENT").ok();
  if (!exists && !options.create) {
    return Status::unavailable("there is no data in directory " + directory +
                               "; to create it, ask for that explicitly");
  }
  std::unique_ptr<RocksDatabase> database(
      new RocksDatabase(options, env, std::make_shared<Listener>()));
  rocksdb::Options settings = database_options(options.block_cache_bytes);
  settings.create_if_missing = options.create;
  settings.env = env;
  settings.max_open_files = static_cast<int>(options.open_files_max);
  settings.listeners.push_back(database->listener_);
  settings.sst_file_manager = database->space_.files();
  settings.compaction_filter_factory = ShadowFilter::factory();
  settings.disable_auto_compactions = true;  // until their limit is set
  const OpenFor purpose = options.is_read_only ? OpenFor::kReading : OpenFor::kWriting;
  rocksdb::Status status = open_rocksdb(settings, directory, purpose, database->db_);
  if (!status.ok()) return open_failure(directory, status);
  rocksdb::DB* const opened = database->db_.get();
  database->snapshots_ = std::make_unique<RocksSnapshots>(*opened);
  database->space_.bound_compactions(*opened);
  if (options.compacts) {
    database->reclaimer_.emplace(*opened, database->space_);
    status = opened->EnableAutoCompaction({opened->DefaultColumnFamily()});
  }
  if (!status.ok()) return open_failure(directory, status);
  RKV_FAILPOINT(store_after_open);
  if (!exists) status = sync_parent(env, directory);
  if (!status.ok()) return open_failure(directory, status);
  return database;
}

RocksDatabase::RocksDatabase(const Options& options, rocksdb::Env* env,
                             std::shared_ptr<Listener> listener)
    : directory_(options.directory),
      durability_(options.durability),
      listener_(std::move(listener)),
      space_(options.directory, env) {}

RocksDatabase::~RocksDatabase() = default;

void RocksDatabase::set_failure_handler(FailureHandler handler) {
  listener_->set_handler(std::move(handler));
}

std::string RocksDatabase::place_of(std::string_view what) const {
  return "data directory " + directory_ + ": " + std::string(what);
}

Status RocksDatabase::failure(std::string_view what, const std::string& reason) const {
  return Status::internal(place_of(what) + ": " + reason);
}

Status RocksDatabase::failure(std::string_view what, const rocksdb::Status& status) const {
  return failure_of(place_of(what), status);
}

bool RocksDatabase::has_room_for(const RocksChanges& changes) const {
  const auto fits = [this, room = space_.room()](std::uint64_t size) {
    // What goes to the write-ahead log is written again, into a table, before that log is freed.
    return (durability_ == Durability::kFlush ? size : 2 * size + unflushed_bytes(*db_)) <= room;
  };
  if (fits(changes.size())) return true;
  return fits(size_on_disk(changes));
}

bool RocksDatabase::is_nearly_full() const { return space_.is_nearly_full(); }

std::chrono::milliseconds RocksDatabase::write_delay() const {
  constexpr std::uint64_t kMsOfTable = 50;
  const std::uint64_t tables = std::min(tables_of_level_0(*db_), kTablesBeforeStall);
  if (tables <= kTablesBeforeDelay || free_bytes() < 2 * reserve()) return {};
  return std::chrono::milliseconds((tables - kTablesBeforeDelay) * kMsOfTable);
}

// RocksDB's own stall would also wait for a merge that has no room, and so would keep deletes out.
bool RocksDatabase::is_stalled() const {
  return tables_of_level_0(*db_) >= kTablesBeforeStall &&
         std::ranges::any_of(FileLayout::of(*db_).tables, &TableFile::is_being_compacted);
}

std::chrono::milliseconds RocksDatabase::make_room(std::uint64_t state_bytes) {
  if (is_nearly_full()) snapshots_->drop_all();
  if (!reclaimer_) return Reclaimer::kInterval;
  if (auto littered = snapshots_->take_littered())
    reclaimer_->clear_tombstones(std::move(*littered));
  reclaimer_->step(state_bytes);
  return reclaimer_->pause();
}

// A write that bypasses the write-ahead log is durable once its table in memory is flushed. A batch
// is never split over two such tables, and they are flushed in their order. So a crash leaves
// complete batches without a gap.
Status RocksDatabase::write(RocksChanges changes) {
  RKV_CHECK(!changes.empty(), "a batch without changes stands for no position");
  space_.bound_compactions(*db_);
  const bool flushes = durability_ == Durability::kFlush;
  rocksdb::WriteOptions options;
  options.sync = !flushes;
  options.disableWAL = flushes;
  if (RKV_FAILPOINT_FAILS(store_before_write)) return failure("cannot write", "failpoint");
  if (batch_ == nullptr) batch_ = std::make_unique<rocksdb::WriteBatch>();
  fill_batch(std::exchange(changes, RocksChanges()), *batch_);
  rocksdb::Status status = db_->Write(options, batch_.get());
  if (batch_->GetDataSize() < thresholds().busy_batch_bytes) batch_.reset();
  if (status.ok() && flushes) {
    if (RKV_FAILPOINT_FAILS(store_before_flush)) return failure("cannot flush", "failpoint");
    rocksdb::FlushOptions flush;
    flush.wait = true;
    flush.allow_write_stall = true;  // waiting here is no worse than in the next write
    status = db_->Flush(flush);
    if (status.ok()) merge_small_tables(*db_);
  }
  if (!status.ok()) return failure("cannot write", status);
  RKV_FAILPOINT(store_after_write);
  return {};
}

Result<std::optional<kv::Entry>> RocksDatabase::read_entry(std::string_view key) {
  if (RKV_FAILPOINT_FAILS(reader_before_key))
    return failure("cannot read", rocksdb::Status::IOError("failpoint"));
  rocksdb::PinnableSlice record;
  const rocksdb::Status status =
      db_->Get({}, db_->DefaultColumnFamily(), std::string(1, kEntryPrefix).append(key), &record);
  if (status.IsNotFound()) return std::optional<kv::Entry>();
  if (!status.ok()) return failure("cannot read", status);
  const Result<kv::EntryInRange> entry = decode_entry(key, record.ToStringView());
  if (!entry.ok()) return bad_record(place_of("key " + printable(key)), entry.status());
  return std::optional(kv::copy_of(entry.value()));
}

// `range` is of the keys of the database.
Status RocksDatabase::visit_range(const kv::Range& range, TakeRecord take) {
  if (range.is_empty()) return {};
  const rocksdb::Slice end(range.end);
  rocksdb::ReadOptions options = scan_options();
  if (!end.empty()) options.iterate_upper_bound = &end;
  const std::unique_ptr<rocksdb::Iterator> records(db_->NewIterator(options));
  for (records->Seek(range.first); records->Valid(); records->Next()) {
    Status status = take(records->key().ToStringView(), records->value().ToStringView());
    if (!status.ok()) return status;
  }
  return records->status().ok() ? Status() : failure("cannot read", records->status());
}

// Gives `take` the records of one kind, with their keys after the prefix.
Status RocksDatabase::load_records(char prefix, TakeRecord take) {
  return visit_range(kv::Range::of_prefix({&prefix, 1}),
                     [take](std::string_view key, std::string_view record) {
                       return take(key.substr(1), record);
                     });
}

// Looks only between the known kinds. Their first records may lie behind millions of tombstones.
Status RocksDatabase::check_kinds() {
  constexpr std::array kKinds = {kEntryPrefix, kLeasePrefix, kMetadataPrefix, kLeaseKeyPrefix,
                                 kReplyPrefix};
  static_assert(std::ranges::is_sorted(kKinds));
  const auto refuse = [this](std::string_view key, std::string_view /*record*/) {
    return key == kLargeLevelKey ? Status()
                                 : failure("a record of an unknown kind", printable(key));
  };
  std::string first;
  for (const char kind : kKinds) {
    if (Status status = visit_range({first, {kind}}, refuse); !status.ok()) return status;
    first = {static_cast<char>(kind + 1)};
  }
  return visit_range({first, {}}, refuse);
}

// 0 if there is no metadata of that name.
Result<std::uint64_t> RocksDatabase::read_number(std::string_view name,
                                                 const rocksdb::Snapshot* snapshot) {
  rocksdb::ReadOptions options = scan_options();
  options.snapshot = snapshot;
  std::string record;
  const rocksdb::Status status = db_->Get(options, metadata_key(name), &record);
  if (status.IsNotFound()) return std::uint64_t{0};
  if (!status.ok()) return failure("cannot read", status);
  const std::optional<std::uint64_t> number = decode_number(record);
  if (!number) return failure("metadata \"" + std::string(name) + "\"", "it is not a number");
  return *number;
}

Result<std::optional<kv::StateHash>> RocksDatabase::hash(absl::FunctionRef<bool()> goes_on) {
  // A snapshot contains only complete batches, so its entries match its position.
  rocksdb::ManagedSnapshot snapshot(db_.get());
  const Result<Position> position = read_number(kPositionName, snapshot.snapshot());
  if (!position.ok()) return position.status();
  rocksdb::ReadOptions options = scan_options();
  options.snapshot = snapshot.snapshot();
  const std::unique_ptr<rocksdb::Iterator> records(db_->NewIterator(options));
  kv::StateHasher hasher;
  const rocksdb::Slice prefix(&kEntryPrefix, 1);
  for (records->Seek(prefix); records->Valid() && records->key().starts_with(prefix);
       records->Next()) {
    if (!goes_on()) return std::optional<kv::StateHash>();
    const std::string_view key = records->key().ToStringView().substr(1);
    const Result<kv::EntryInRange> entry = decode_entry(key, records->value().ToStringView());
    if (!entry.ok()) return bad_record(place_of("key " + printable(key)), entry.status());
    hasher.add(key, entry.value().version, entry.value().value, entry.value().lease);
  }
  if (!records->status().ok()) return failure("cannot read", records->status());
  const Status status =
      visit_leases(*records, [&hasher](const auto& each) { hasher.add(each.id, *each.lease); });
  if (!status.ok()) return status.with_reason(place_of(status.reason()));
  return std::optional(hasher.finish(position.value()));
}

Result<std::optional<std::string>> RocksDatabase::metadata(std::string_view name) {
  std::string value;
  const rocksdb::Status status = db_->Get(scan_options(), metadata_key(name), &value);
  if (status.IsNotFound()) return std::optional<std::string>();
  if (!status.ok()) return failure("cannot read", status);
  return std::optional(std::move(value));
}

Status RocksDatabase::put_metadata(std::string_view name, std::string_view value) {
  RKV_CHECK(name != kPositionName && name != kEpochName,
            "the state is written with the position it belongs to only");
  rocksdb::WriteOptions options;
  options.sync = true;
  if (RKV_FAILPOINT_FAILS(store_before_metadata)) return failure("cannot write", "failpoint");
  const rocksdb::Status status = db_->Put(options, metadata_key(name), slice(value));
  if (!status.ok()) return failure("cannot write", status);
  RKV_FAILPOINT(store_after_metadata);
  return {};
}

Result<RocksDatabase::OwnMetadata> RocksDatabase::own_metadata() {
  OwnMetadata values;
  const Status status =
      load_records(kMetadataPrefix, [&values](std::string_view name, std::string_view record) {
        if (!is_of_state(name)) values.emplace(name, record);
        return Status();
      });
  if (!status.ok()) return status;
  return values;
}

Status RocksDatabase::replace_own_metadata(const OwnMetadata& values) {
  const Result<OwnMetadata> present = own_metadata();
  if (!present.ok()) return present.status();
  rocksdb::WriteBatch batch;
  rocksdb::Status status;
  for (const auto& [name, value] : present.value()) {
    if (status.ok()) status = batch.Delete(metadata_key(name));
  }
  for (const auto& [name, value] : values) {
    if (status.ok()) status = batch.Put(metadata_key(name), value);
  }
  rocksdb::WriteOptions options;
  options.sync = true;
  if (status.ok()) status = db_->Write(options, &batch);
  return status.ok() ? Status() : failure("cannot write", status);
}

Result<Position> RocksDatabase::position() { return read_number(kPositionName, nullptr); }

// A merge may remove a file meanwhile, so it counts only if it is still needed afterwards.
std::string RocksDatabase::lost_file() {
  const auto needed = [this] {
    std::vector<std::string> names;  // each begins with a slash
    std::uint64_t manifest_size = 0;
    db_->GetLiveFiles(names, &manifest_size, false).PermitUncheckedError();
    return names;
  };
  for (const std::string& name : needed()) {
    if (name.starts_with("/OPTIONS") || !db_->GetEnv()->FileExists(directory_ + name).IsNotFound())
      continue;
    if (std::ranges::contains(needed(), name)) return name.substr(1);
  }
  return {};
}

// It asks twice, because a flush may replace the log meanwhile.
bool RocksDatabase::has_lost_write_ahead_log() {
  std::unique_ptr<rocksdb::LogFile> log;
  if (!db_->GetCurrentWalFile(&log).IsPathNotFound()) return false;
  return db_->GetCurrentWalFile(&log).IsPathNotFound();
}

// RocksDB keeps an empty log, so this first writes a change without effect.
Status RocksDatabase::flush() {
  if (unflushed_bytes(*db_) > space_.room()) return Status::unavailable("the disk is nearly full");
  rocksdb::Status status = db_->Delete({}, metadata_key(""));
  rocksdb::FlushOptions options;
  options.allow_write_stall = true;
  if (status.ok()) status = db_->Flush(options);
  return status.ok() ? Status() : failure("cannot write", status);
}

Status RocksDatabase::make_copy(const std::string& folder) {
  // A copy keeps tables that a compaction would otherwise remove.
  if (space_.free_bytes() < kDiskReserve) {
    return Status::unavailable("the disk of this replica is nearly full");
  }
  rocksdb::Checkpoint* made = nullptr;
  rocksdb::Status status = rocksdb::Checkpoint::Create(db_.get(), &made);
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint(made);
  if (status.ok()) status = checkpoint->CreateCheckpoint(folder);
  return status.ok() ? Status() : failure("cannot copy the state", status);
}

}  // namespace rkv::storage
