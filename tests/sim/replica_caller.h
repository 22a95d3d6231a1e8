#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/random.h"
#include "base/time.h"
#include "sim/replica.h"
#include "sim/scheduler.h"
#include "sim/tasks.h"

namespace rkv::sim {

// Carries calls to replicas that it draws, and their replies back. A call waits while its replica
// is paused, and is lost if the replica crashes.
class ReplicaCaller {
 public:
  using Task = std::function<void()>;
  // Sends the reply. `then` runs at the client, unless the client has given up.
  using Reply = std::function<void(Task then)>;
  // Runs at a replica that serves clients.
  using Serve = std::function<void(Replica& replica, const Reply& reply)>;

  // The scheduler and the replicas must outlive the object. Each patience is longer by `slowness`.
  ReplicaCaller(Scheduler& scheduler, std::vector<Replica*> replicas, std::uint64_t seed,
                Duration slowness);

  // Either the task of the reply runs, or `failed`: after `patience` at the latest.
  void call(Duration patience, Serve serve, const Task& failed);
  void after(Duration delay, Task task) { at_client_.after(delay, std::move(task)); }
  // The task does not run if the replica's present process has ended by then.
  void after(Duration delay, Replica& replica, Task task);

 private:
  Duration draw_delay();

  const std::vector<Replica*> replicas_;
  const Duration slowness_;
  Random random_;
  Tasks at_client_;
  std::vector<std::unique_ptr<Tasks>> at_replica_;
};

}  // namespace rkv::sim
