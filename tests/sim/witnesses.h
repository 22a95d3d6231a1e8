#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/time.h"
#include "sim/replica.h"
#include "sim/scheduler.h"
#include "sim/tasks.h"

namespace rkv::sim {

// One client on the host of each replica, which shows whether that replica serves. It makes one put
// after the other, and begins linearizable gets at a steady rate. It has no timeout.
class Witnesses {
 public:
  // The scheduler and the replicas must outlive the object.
  Witnesses(Scheduler& scheduler, const std::vector<Replica*>& replicas);

  void start();
  void stop() { is_on_ = false; }
  // Begins one put of a long value, unless the last one is under way.
  void put_long(Replica& replica, std::size_t bytes);

  // Names the first of these replicas that has not served both a put and a get that began at
  // `since` or later, with its last refusal. Empty if all have.
  std::string describe_unserved(const std::vector<Replica*>& replicas, TimePoint since) const;

 private:
  struct Witness {
    Replica* replica = nullptr;
    Incarnation writes_at = 0;  // the process that has its put; 0: there is none
    // When the last call that has succeeded began.
    TimePoint put_at = kLongAgo;
    TimePoint got_at = kLongAgo;
    std::string refusal = {};
  };
  void call_all();
  void call(Witness& witness);

  const Scheduler& scheduler_;
  Tasks tasks_;
  std::vector<Witness> witnesses_;
  bool is_on_ = false;
  bool is_scheduled_ = false;
  bool has_long_put_ = false;
};

}  // namespace rkv::sim
