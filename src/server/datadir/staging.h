#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/status.h"
#include "os/posix/task_thread.h"
#include "replication/restore/host.h"
#include "server/datadir/replica_files.h"
#include "server/datadir/staged_replica.h"

namespace rkv::datadir {

// Runs the disk work of `rkv restore` on a thread of its own, in the order of the calls. No call
// blocks. A staging that fails removes its files at once. For the loop's thread.
class Staging {
 public:
  // Removes what an earlier start has left, unless the replica holds. `files` must outlive it.
  explicit Staging(const ReplicaFiles& files);
  // Cancels a staging, and leaves its files to the next start.
  ~Staging();
  Staging(const Staging&) = delete;
  Staging& operator=(const Staging&) = delete;

  // As in restore::Host. The last three need a begin() without a drop().
  void begin(StagedReplica::Options options);
  void drop();
  void add(std::string records);
  void finish();
  restore::StagingState state() const;

  // decide_restore(). `done` runs on the loop's thread.
  void decide(std::function<void(const Status& status)> done);

 private:
  struct Job {
    std::atomic<bool> is_canceled = false;
    std::mutex mutex;
    restore::StagingState state;             // under mutex
    std::unique_ptr<StagedReplica> replica;  // for the thread; null after the end or a failure
  };
  void run(std::function<Status(Job& job)> step);
  void remove_files() const;

  const ReplicaFiles& files_;
  std::shared_ptr<Job> job_;
  posix::TaskThread thread_;  // last: its tasks use the others
};

}  // namespace rkv::datadir
