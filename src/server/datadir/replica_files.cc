#include "server/datadir/replica_files.h"

#include <cstdlib>
#include <filesystem>
#include <utility>

#include "os/net/poster.h"
#include "os/posix/system.h"
#include "store/rocks/damaged_state.h"

namespace rkv::datadir {

storage::StateFolders state_folders_of(const posix::DataDirectory& directory) {
  return {directory.store_path(), directory.received_state_path(), directory.next_store_path()};
}

std::string own_copy_path_of(const posix::DataDirectory& directory) {
  return directory.path() + "/own";
}

bool is_of_paxos(storage::RocksDatabase& database) {
  const Result<std::optional<std::string>> found = database.metadata(kIdentityKey);
  if (!found.ok()) return false;
  const Result<Identity> identity = Identity::decode(found.value().value_or(""));
  return identity.ok() && identity.value().replication == Replication::kPaxos;
}

ReplicaFiles::ReplicaFiles(posix::DataDirectory directory, net::EventLoop& loop, Logger& logger)
    : loop_(loop), logger_(logger), directory_(std::move(directory)) {}

Status ReplicaFiles::open_store(bool create, bool has_log) {
  storage::RocksStore::Options options;
  options.durability = has_log ? storage::Durability::kFlush : storage::Durability::kWriteAheadLog;
  options.directory = directory_.store_path();
  options.create = create;
  posix::fill_random(&options.table_seed, sizeof options.table_seed);
  options.post = net::poster(loop_);
  store_life_ = std::make_shared<bool>();
  options.fatal = [this, life = std::weak_ptr(store_life_)](const Status& failure) {
    store_failed(failure, life);
  };
  options.warn = [this](const std::string& line) { logger_.warning("{}", line); };
  options.evicts = [&](storage::RocksDatabase& database) {
    return create ? is_staged_ || has_common_log() : is_of_paxos(database);
  };
  options.limits = store_limits_;
  if (!has_log) options.synced = [this](Duration took) { note_sync(took); };
  Result<std::unique_ptr<storage::RocksStore>> store = storage::RocksStore::open(options);
  if (!store.ok()) return store.status();
  store_ = std::move(store).value();
  return {};
}

Status ReplicaFiles::open_log() {
  Result<std::unique_ptr<posix::PosixDisk>> disk = posix::PosixDisk::open(
      {directory_.log_path(), net::poster(loop_), [this](Duration took) { note_sync(took); },
       [this](const std::string& name, bool is_back) {
         note_loss("log/" + name, is_back ? Loss::kMended : Loss::kOpen);
       }});
  if (!disk.ok()) return disk.status();
  log_disk_ = std::move(disk).value();
  storage::SegmentedLog::Options options;
  options.identity = {identity_.log_cluster.value_or(identity_.cluster), identity_.replica};
  options.fatal = [this](const Status& failure) {
    if (!outlasts(failure)) disk_failed(failure);
  };
  options.planned_by_others = [this] { return store_ == nullptr ? 0 : store_->unwritten_bytes(); };
  Result<std::unique_ptr<storage::SegmentedLog>> log =
      storage::SegmentedLog::open(*log_disk_, options);
  if (!log.ok()) return log.status();
  log_ = std::move(log).value();
  return {};
}

void ReplicaFiles::close_log() {
  log_.reset();
  log_disk_.reset();
}

std::uint64_t ReplicaFiles::batches() const {
  return log_ != nullptr ? log_->batches() : store_->durable();
}

LatencyCounts ReplicaFiles::syncs() const {
  const std::lock_guard lock(syncs_mutex_);
  return syncs_;
}

void ReplicaFiles::note_sync(Duration took) {
  const std::lock_guard lock(syncs_mutex_);
  syncs_.add(took);
}

void ReplicaFiles::note_loss(std::string name, Loss loss) {
  loop_.post([this, alive = std::weak_ptr(alive_), name = std::move(name), loss] {
    if (!alive.expired() && lost_) lost_(name, loss);
  });
}

bool ReplicaFiles::has_own_copy() const {
  std::error_code error;
  return std::filesystem::exists(own_copy_path_of(directory_), error);
}

void ReplicaFiles::set_loss_handler(LossHandler lost) {
  lost_ = std::move(lost);
  if (lost_) had_own_copy_ = has_own_copy();
}

void ReplicaFiles::look_for_losses() {
  storage::RocksDatabase& database = store_->database();
  const std::string name = database.lost_file();
  if (!name.empty()) note_loss("store/" + name, Loss::kOpen);
  if (directory_.has_store() && database.has_lost_write_ahead_log())
    note_loss("store/*.log", database.flush().ok() ? Loss::kMended : Loss::kOpen);
  const std::string of_history = store_->drop_removed_history();
  if (!of_history.empty()) note_loss("store/history/" + of_history, Loss::kHarmless);
  if (std::exchange(had_own_copy_, has_own_copy()) && !had_own_copy_)
    note_loss("own", Loss::kHarmless);
}

// Whether the replica goes on in spite of this failure. The loop waits for the disk here, once.
bool ReplicaFiles::outlasts(const Status& failure) {
  if (!lost_ || store_->database().lost_file().empty()) return false;
  logger_.error("{}; the replica saves no more, and runs on so that a backup is possible",
                failure.reason());
  return true;
}

// On a thread of the store. If a read has found damage, the disk has still done what it reported.
void ReplicaFiles::store_failed(const Status& failure, const std::weak_ptr<bool>& life) {
  if (is_staged_ || failure.cause() != Cause::kStateDamaged) return disk_failed(failure);
  loop_.post([this, failure, life] {
    if (life.expired()) return;
    if (!damaged_ || !directory_.has_store() || !damaged_(failure.reason())) {
      if (outlasts(failure)) return;
      end_process(failure);
    }
    // The loop waits for the disk here, but the replica serves no more.
    const Status marked = storage::mark_as_damaged(directory_.store_path(), failure.reason());
    if (!marked.ok()) end_process(marked);
  });
}

void ReplicaFiles::disk_failed(const Status& failure) {
  if (!is_staged_) end_process(failure);
  loop_.post([this, failure] { failure_ = failure; });
}

void ReplicaFiles::end_process(const Status& failure) {
  logger_.error(
      "the disk failed, and it is not known which writes it holds: {}; stopping, so that nothing "
      "is promised that may be lost",
      failure.reason());
  std::quick_exit(EXIT_FAILURE);
}

}  // namespace rkv::datadir
