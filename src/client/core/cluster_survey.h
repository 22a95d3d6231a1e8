#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "base/env/timer.h"
#include "base/env/timers.h"
#include "base/time.h"
#include "client/core/witness.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// Asks several servers at once which cluster they serve. For the loop's thread.
class ClusterSurvey {
 public:
  // The other servers get this much more time when a majority has answered.
  static constexpr Duration kGrace = milliseconds(100);

  // `done` runs once, in a later turn and after `time` at the latest. It may destroy the survey.
  ClusterSurvey(env::Timers& timers, std::vector<std::unique_ptr<rpc::CallChannel>> channels,
                Duration time, std::function<void()> done);
  ~ClusterSurvey();
  ClusterSurvey(const ClusterSurvey&) = delete;
  ClusterSurvey& operator=(const ClusterSurvey&) = delete;

  // In the order of the channels. A server that has not answered names no cluster.
  const Witnesses& witnesses() const { return witnesses_; }
  // Whether the time is long over. The loop has not run then, so silence proves nothing.
  bool is_overdue() const;
  // Whether each call has ended in time, or the loop has run often enough for that. The loop of a
  // blocking client runs only during its calls.
  bool is_conclusive() const;

 private:
  void ask(std::size_t index);
  void take(std::size_t index, Witness witness);
  void tick();
  void end_by(TimePoint time);

  env::Timers& timers_;
  const std::function<void()> done_;
  Witnesses witnesses_;
  std::size_t ended_in_time_ = 0;  // calls
  int ticks_ = 0;
  env::Timer tick_timer_{timers_};
  TimePoint end_ = kNever;
  env::Timers::Id timer_ = 0;
  bool is_closing_ = false;
  std::vector<std::unique_ptr<rpc::CallChannel>> channels_;
};

}  // namespace rkv::client
