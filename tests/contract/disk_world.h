#pragma once

#include <functional>
#include <memory>

#include "base/env/disk.h"

namespace rkv::contract {

// A disk without files, and its environment.
class DiskWorld {
 public:
  virtual ~DiskWorld() = default;
  virtual env::Disk& disk() = 0;
  // Replaces the disk object by a new one on the same files, as the next process would.
  virtual void restart() = 0;
  // Runs the disk's tasks until the condition holds; false if it never will.
  virtual bool run_until(const std::function<bool()>& condition) = 0;
};

std::unique_ptr<DiskWorld> posix_disk_world();
std::unique_ptr<DiskWorld> sim_disk_world();

}  // namespace rkv::contract
