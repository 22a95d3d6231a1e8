#pragma once

#include <functional>

#include "base/status.h"
#include "model/cluster/release.h"

namespace rkv::api {

// Keeps a command out of the log until the cluster has the level that the command needs. For the
// loop's thread.
class LevelGate {
 public:
  virtual ~LevelGate() = default;

  // Whether the state of this replica has reached the level.
  virtual bool has(Level level) const = 0;
  // Waits until has(level), if that can happen now. Otherwise the result is kUnavailable, and names
  // the member that is behind or says why the log takes no write. `done` runs once, perhaps before
  // the call returns.
  using Passed = std::move_only_function<void(const Status& status)>;
  virtual void pass(Level level, Passed done) = 0;
};

}  // namespace rkv::api
