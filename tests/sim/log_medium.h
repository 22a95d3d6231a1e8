#pragma once

#include <any>
#include <cstdint>
#include <memory>

#include "base/env/log_device.h"
#include "base/status.h"
#include "base/time.h"

namespace rkv::sim {

// The log that replicas use: SimLog or DiskLog.
enum class LogKind { kFast, kDisk };

// Keeps a replica's log over all its starts: a simulated disk, or memory in place of one. Has
// functions to cause faults. Synced data survives a crash.
class LogMedium {
 public:
  virtual ~LogMedium() = default;

  // Opens the log at the start of a process. The previous device must have been destroyed. Fails if
  // the data cannot be read.
  virtual Result<std::unique_ptr<env::LogDevice>> open() = 0;
  // The process has ended, and its device was destroyed: data that is not synced may be lost.
  virtual void crash() = 0;

  // Syncs nothing until this much time has passed.
  virtual void stall(Duration time) = 0;
  // Each sync takes this long from now on, and a random time more.
  virtual void set_least_sync_time(Duration time) = 0;
  // Sets the mean of that random time.
  virtual void set_sync_time(Duration mean) = 0;
  // Makes the next sync fail, which ends the process (Host::fatal).
  virtual void fail_next_sync() = 0;
  // Limits the bytes written in a second from now on; 0: no limit.
  virtual void set_rate(std::uint64_t bytes_per_second) = 0;
  // A full disk still has room for values that free space.
  virtual void set_full(bool full) = 0;
  // Damages synced data. No process may run. False if there was nothing to damage.
  virtual bool rot() = 0;

  // Number of durable batches, over all starts. Only while a process has the log open.
  virtual std::uint64_t batches() const = 0;
  // copy() returns a copy of the disk, at any time. replace() replaces the disk by such a copy, or
  // by an empty disk if `copy` is empty; no process may run.
  virtual std::any copy() const = 0;
  virtual void replace(const std::any& copy) = 0;
};

}  // namespace rkv::sim
