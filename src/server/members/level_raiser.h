#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/env/timer.h"
#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "server/api/level_gate.h"

namespace rkv::members {

// A member that keeps the cluster from the level of 0.6.0.
struct MemberBehind {
  ReplicaId id;
  bool is_down = false;  // then its release is not known; otherwise it is 0.5.0
};

// Raises the level of a paxos cluster through the log: to that of 0.6.0 once every member runs that
// release, and until then to that of 0.5.0. PROTOCOL.txt has the rules. For one thread.
class LevelRaiser final : public api::LevelGate {
 public:
  // Each proposal takes a revision, so replicas take turns. This is the length of a turn, and the
  // pause after a failure.
  static constexpr Duration kPause = seconds(1);

  enum class Leader { kNone, kSelf, kOfOwnRelease, kOlder };
  struct View {
    Level level = 0;      // of the state
    bool is_new = false;  // the state has applied nothing
    Leader leader = Leader::kNone;
    std::optional<MemberBehind> behind = {};
  };
  // No callback may run after the object is destroyed.
  class Replica {
   public:
    using Done = std::function<void(const Status& status)>;
    virtual ~Replica() = default;
    virtual Level level_of_state() const = 0;
    virtual View view() const = 0;
    // Waits until the state has all writes that were chosen before this call.
    virtual void catch_up(Done done) = 0;
    // Proposes the level for the present members. On success the state has applied the command.
    virtual void propose(Level level, Done done) = 0;
  };

  // Both must outlive the object.
  LevelRaiser(Replica& replica, env::Timers& timers) : replica_(replica), timers_(timers) {}

  bool has(Level level) const override { return replica_.level_of_state() >= level; }
  void pass(Level level, Passed done) override;
  // Call it whenever the view may have changed.
  void step();

 private:
  void answer_waiting(const View& view);
  TimePoint turn_at(const View& view);
  void attempt();
  void end_attempt(const Status& status);

  Replica& replica_;
  env::Timers& timers_;
  env::Timer timer_{timers_};
  std::vector<std::pair<Level, Passed>> waiting_;  // bounded by the calls that the server takes
  bool has_new_waiter_ = false;                    // since the last attempt began
  bool is_attempting_ = false;
  TimePoint due_since_ = kNever;  // the level is too low, and there is a leader
  TimePoint retry_at_ = kLongAgo;
};

}  // namespace rkv::members
