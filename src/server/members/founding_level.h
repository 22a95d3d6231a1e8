#pragma once

#include <functional>
#include <vector>

#include "base/env/timer.h"
#include "base/status.h"
#include "base/time.h"

namespace rkv::members {

// Decides when a founder of a new cluster raises its level. The leader tries at once. The others
// try a pause after they know it, because it may run a release that does not. If a founder lacks
// the features, the cluster waits for their first use, as an upgraded one does. For one thread.
class FoundingLevel {
 public:
  static constexpr Duration kRetryPause = seconds(1);
  // Clients wait for the level for at most this many of those pauses.
  static constexpr int kAwaitedPausesMax = 2;

  struct Environment {
    env::Timers& timers;  // must outlive the object
    // Whether all members are up and have the features. It may fail with Cause::kOlderRelease.
    std::function<Status()> check_members;
    std::function<void(std::function<void()> ended)> raise;  // makes one attempt
    std::function<void()> give_up;                           // no later start is to try again
  };

  // Without `is_founder` it does nothing.
  FoundingLevel(Environment environment, bool is_founder)
      : environment_(std::move(environment)), is_open_(is_founder) {}
  ~FoundingLevel() { environment_.timers.cancel(timer_); }
  FoundingLevel(const FoundingLevel&) = delete;
  FoundingLevel& operator=(const FoundingLevel&) = delete;

  // While this is true, call step() after each turn.
  bool is_open() const { return is_open_; }
  struct View {
    bool is_raised = false;
    bool has_leader = false;
    bool leads = false;
  };
  void step(const View& view);

  // As api::LevelGate::is_founding() and after_founding().
  bool is_awaited() const { return is_open_ && pauses_ < kAwaitedPausesMax; }
  void await(std::move_only_function<void()> task);

 private:
  void begin_pause();
  void release();

  const Environment environment_;
  bool is_open_;
  bool is_trying_ = false;
  bool has_tried_ = false;  // in this pause
  int pauses_ = 0;          // that have ended, up to kAwaitedPausesMax
  env::Timers::Id timer_ = 0;
  // The pauses of clients may be over before there is a leader. Each attempt takes a revision.
  env::Timer leader_timer_{environment_.timers};
  bool has_waited_for_leader_ = false;
  std::vector<std::move_only_function<void()>>
      waiting_;  // bounded by the calls that the server takes
};

}  // namespace rkv::members
