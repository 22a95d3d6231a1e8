#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/env/timers.h"
#include "base/log.h"
#include "base/status.h"
#include "etcd/upstream/cluster_client.h"

namespace rkv::etcd {

// Runs tasks that block, one after the other.
class Worker {
 public:
  // Waits for a task that is running. Other tasks are dropped, and no `done` runs any more.
  virtual ~Worker() = default;
  // `task` may run on another thread. Then `done` runs on this one, in a later turn.
  virtual void run(std::function<void()> task, std::function<void()> done) = 0;
};

// All that the services of a gateway need from the outside, besides their calls. The program has a
// PosixEnvironment, and the simulator has its own. For the loop's thread.
class Environment {
 public:
  virtual ~Environment() = default;

  virtual env::Timers& timers() = 0;
  virtual Logger& logger() = 0;
  virtual std::unique_ptr<ClusterClient> make_client(const client::ClientOptions& options) = 0;
  virtual std::unique_ptr<Worker> make_worker() = 0;
  // Returns the descriptor of an empty file without a name. The caller closes it.
  virtual Result<int> open_spool(const std::string& directory) = 0;
  // See posix::revision_by_clock().
  virtual Position revision_by_clock() = 0;
  virtual std::string random_secret() = 0;
  // Compares a password with a hash of crypt(3). It blocks, and any thread may call it.
  virtual bool is_password_of(const std::string& hash, const std::string& password) const = 0;
};

}  // namespace rkv::etcd
