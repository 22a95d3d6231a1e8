#pragma once

#include <functional>

#include "base/status.h"
#include "model/cluster/features.h"

namespace rkv::api {

// Keeps new kinds of commands out of the log until every member can read them: RAISE_LEVEL in kv.x.
// For the loop's thread.
class LevelGate {
 public:
  virtual ~LevelGate() = default;

  // `feature` is kFeatureLeases or kFeatureLarge. Whether its commands may be proposed.
  virtual bool is_raised(Features feature) const = 0;
  // Success: they may be proposed from now on. If the cluster lacks the level, it is raised with
  // `may_raise`; without, the result is kNotFound. Other failures are kUnavailable, perhaps with
  // Cause::kOlderRelease. `done` runs once, perhaps before the call returns.
  using Passed = std::move_only_function<void(const Status& status)>;
  virtual void pass(Features feature, bool may_raise, Passed done) = 0;
  // Whether the cluster is new, and is about to raise its level.
  virtual bool is_founding() const = 0;
  // Runs `task` when that is no longer so: at once, or within seconds.
  virtual void after_founding(std::move_only_function<void()> task) = 0;
  // The features that a new member must have.
  virtual Features level() const = 0;
};

}  // namespace rkv::api
