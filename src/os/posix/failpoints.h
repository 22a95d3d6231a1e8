#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "base/failpoint.h"
#include "base/random.h"
#include "base/status.h"
#include "base/time.h"

// The failures to cause, and their failpoints, as one line of text:
//
//   line   = item { ";" item }
//   item   = name "=" action [ "@" N | "%" P ]  |  "seed=" N
//   action = "kill" | "delay:" MS | "fail"
//
// kill ends the process as `kill -9` does. delay blocks the thread for MS milliseconds, at most
// 60,000. fail makes the operation fail, at failpoints that support it. With @N the action happens
// only the Nth time that the failpoint is reached, from 1; with %P each time with a probability of
// P percent, 1 to 100; otherwise every time. The seed (default 1) makes the random choices of each
// failpoint the same in every run. For example
//
//   disk_before_sync=kill@3;peers_before_send=delay:50%10;seed=7

namespace rkv::posix {

enum class FailpointActionKind { kKill, kDelay, kFail };

// The times at which a failpoint's action happens.
struct FailpointTimes {
  std::uint64_t only = 0;       // the only time, from 1; 0: not limited to one
  std::uint64_t percent = 100;  // probability of each time
};

// An item of the line.
struct FailpointOrder {
  std::string name;
  FailpointActionKind action = FailpointActionKind::kKill;
  Duration delay;  // of kDelay
  FailpointTimes times;
};

struct FailpointOrders {
  std::vector<FailpointOrder> orders;  // at most one for each name
  std::uint64_t seed = 1;
};

// If it fails, the reason is one line that names the wrong item.
Result<FailpointOrders> parse_failpoints(std::string_view line);

// Counts how often a failpoint is reached, and decides when its action happens. Thread-safe.
class FailpointTrigger {
 public:
  FailpointTrigger(FailpointTimes times, std::uint64_t seed) : times_(times), random_(seed) {}
  // True if the action happens this time.
  bool fires();

 private:
  const FailpointTimes times_;
  std::mutex mutex_;
  // Under mutex_:
  std::uint64_t reached_ = 0;
  Random random_;
};

// The names of all failpoints of this program, sorted, one on each line.
std::string failpoint_names();

// The armed failpoints. The destructor disarms them.
class ArmedFailpoints {
 public:
  // Call it before the program starts its threads. An empty line arms nothing. Fails and arms
  // nothing if the line is malformed, if it names an unknown failpoint, or if it asks a failpoint
  // to fail that cannot.
  static Result<std::unique_ptr<ArmedFailpoints>> arm(std::string_view line);
  // Destroy it after the threads have ended.
  ~ArmedFailpoints();
  ArmedFailpoints(const ArmedFailpoints&) = delete;
  ArmedFailpoints& operator=(const ArmedFailpoints&) = delete;

 private:
  struct Armed {
    Failpoint* failpoint;
    std::unique_ptr<Failpoint::Action> action;
  };
  ArmedFailpoints() = default;

  std::vector<Armed> armed_;
};

}  // namespace rkv::posix
