#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <string>

#include "base/env/state_files.h"
#include "os/posix/task_thread.h"
#include "store/rocks/rocks_database.h"

namespace rkv::storage {

// Copies of the state in a database, for other replicas. A copy is a folder beside the database. It
// is removed at the next start.
class StateExport final : public env::StateSource {
 public:
  // `database` must outlive the object. `folder` is on its disk, and belongs to this object alone.
  // `post` runs a task on the loop's thread, later.
  StateExport(RocksDatabase& database, std::string folder,
              std::function<void(std::function<void()> task)> post);
  // Waits until the file that is being hashed is done, and not for the others.
  ~StateExport() override { is_ending_ = true; }

  void make_copy(CopyDone done) override;
  void read(std::size_t file, std::uint64_t offset, std::size_t size, ReadDone done) override;
  void drop_copy() override;

 private:
  Result<env::StateFiles> copy();

  RocksDatabase& database_;
  const std::string folder_;
  const std::function<void(std::function<void()>)> post_;
  std::atomic<bool> is_ending_ = false;
  // Used by the thread only:
  env::StateFiles present_;
  std::map<std::string, env::StateFile> known_;  // files that never change, by name
  posix::TaskThread thread_;                     // last: it uses everything above
};

}  // namespace rkv::storage
