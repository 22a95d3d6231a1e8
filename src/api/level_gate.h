#pragma once

#include "base/features.h"
#include "base/status.h"
#include "base/unique_function.h"

namespace rkv::api {

// Keeps commands about leases out of the log until every member can read them: RAISE_LEVEL in kv.x.
// For the loop's thread.
class LevelGate {
 public:
  virtual ~LevelGate() = default;

  // Success: such commands may be proposed from now on. If the cluster lacks the level, it is
  // raised with `may_raise`; without, the result is kNotFound, and there is no lease. `done` runs
  // once, perhaps before the call returns.
  using Passed = UniqueFunction<void(const Status& status)>;
  virtual void pass(bool may_raise, Passed done) = 0;
  // The features that a new member must have.
  virtual Features level() const = 0;
};

}  // namespace rkv::api
