#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "base/latency_counts.h"
#include "base/log.h"
#include "base/status.h"
#include "os/net/event_loop.h"
#include "os/posix/data_directory.h"
#include "os/posix/posix_disk.h"
#include "server/datadir/identity.h"
#include "store/log/segmented_log.h"
#include "store/rocks/rocks_store.h"
#include "store/rocks/state_import.h"

namespace rkv::datadir {

storage::StateFolders state_folders_of(const posix::DataDirectory& directory);
// The file with a copy of what the replica knows of itself: store/rocks/damaged_state.h.
std::string own_copy_path_of(const posix::DataDirectory& directory);
// Whether this is the state of a replica under paxos. Only its entries may leave the memory.
bool is_of_paxos(storage::RocksDatabase& database);

// The open files of a replica: its store, and its log if the replication protocol keeps one. A
// write or sync that fails ends the process, except after a loss: see set_loss_handler(). For the
// loop's thread.
class ReplicaFiles {
 public:
  // Opens nothing yet. `loop` and `logger` must outlive the object.
  ReplicaFiles(posix::DataDirectory directory, net::EventLoop& loop, Logger& logger);
  ReplicaFiles(const ReplicaFiles&) = delete;
  ReplicaFiles& operator=(const ReplicaFiles&) = delete;

  const posix::DataDirectory& directory() const { return directory_; }
  // Where the states of other replicas arrive.
  storage::StateFolders state_folders() const { return state_folders_of(directory_); }
  net::EventLoop& loop() const { return loop_; }
  Logger& logger() const { return logger_; }

  // Whose files these are. It must be set before the log is opened.
  const Identity& identity() const { return identity_; }
  void set_identity(const Identity& identity) { identity_ = identity; }
  bool has_common_log() const { return identity_.replication == Replication::kPaxos; }

  // For the stores that it opens from now on.
  void set_store_limits(const storage::StoreLimits& limits) { store_limits_ = limits; }
  Status open_store(bool create, bool has_log);
  void close_store() { store_.reset(); }
  bool is_store_open() const { return store_ != nullptr; }
  storage::RocksStore& store() const { return *store_; }

  // Opens the log, or opens it again.
  Status open_log();
  void close_log();
  storage::SegmentedLog* log() const { return log_.get(); }  // null if it is not open

  // The number of durable batches of changes since the directory was created.
  std::uint64_t batches() const;

  // The times of the syncs that clients wait for: those of the log, or without one of the store.
  LatencyCounts syncs() const;

  // `damaged` is called on the loop's thread if a read finds that the state is damaged. If it
  // returns true, the next start has no state. If not, or without a handler, the process ends.
  void set_damage_handler(std::function<bool(const std::string& reason)> damaged) {
    damaged_ = std::move(damaged);
  }

  enum class Loss {
    kMended,    // the data of the file is on disk again
    kHarmless,  // the file had no data that a start needs
    kOpen,      // the file is needed, and is reported again at each look
  };
  using LossHandler = std::function<void(const std::string& name, Loss loss)>;
  // `lost` is called on the loop's thread with each file that another program has removed. While
  // a file of the store is missing, a failed write does not end the process, because the memory and
  // the open files may be all that is left for a backup. The part that has failed writes no more.
  void set_loss_handler(LossHandler lost);
  // Looks for removed files of the open store, and replaces its write-ahead log if that is one. It
  // blocks, and is for one other thread.
  void look_for_losses();

  // For the files of a replica that is being staged; call it before they are opened. The store then
  // keeps no more entries in memory than its cache takes. A failure does not end the process: it
  // becomes failure(), in a later turn.
  void use_for_staging() { is_staged_ = true; }
  const Status& failure() const { return failure_; }

 private:
  void note_sync(Duration took);
  bool has_own_copy() const;
  void store_failed(const Status& failure, const std::weak_ptr<bool>& life);
  void note_loss(std::string name, Loss loss);
  bool outlasts(const Status& failure);
  void disk_failed(const Status& failure);
  [[noreturn]] void end_process(const Status& failure);

  net::EventLoop& loop_;
  Logger& logger_;
  const posix::DataDirectory directory_;
  Identity identity_;
  storage::StoreLimits store_limits_;
  bool is_staged_ = false;
  Status failure_;
  std::function<bool(const std::string& reason)> damaged_;
  LossHandler lost_;
  bool had_own_copy_ = false;                               // at the last look_for_losses()
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // posted tasks hold this weakly
  mutable std::mutex syncs_mutex_;
  LatencyCounts syncs_;               // under syncs_mutex_
  std::shared_ptr<bool> store_life_;  // each store has its own, so a late report blames no other
  std::unique_ptr<storage::RocksStore> store_;
  std::unique_ptr<posix::PosixDisk> log_disk_;
  std::unique_ptr<storage::SegmentedLog> log_;  // uses log_disk_
};

}  // namespace rkv::datadir
