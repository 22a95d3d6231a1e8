#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/env/timers.h"
#include "base/ids.h"
#include "base/time.h"
#include "client/core/results.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// Asks several servers at once which cluster they serve. For the loop's thread.
class ClusterSurvey {
 public:
  // What one server has said.
  struct Witness {
    std::string server;
    ClusterId cluster;  // all 0: it has named none
    ReplicaId replica;
    std::size_t members = 0;
    bool serves = false;      // it takes the calls of clients
    bool has_quorum = false;  // it knows a leader, or reaches a majority

    static Witness of(const ReplicaStatus& status);
  };
  // The other servers get this much more time when a majority has answered.
  static constexpr Duration kGrace = milliseconds(100);

  // `done` runs once, in a later turn and after `time` at the latest. It may destroy the survey.
  ClusterSurvey(env::Timers& timers, std::vector<std::unique_ptr<rpc::CallChannel>> channels,
                Duration time, std::function<void()> done);
  ~ClusterSurvey();
  ClusterSurvey(const ClusterSurvey&) = delete;
  ClusterSurvey& operator=(const ClusterSurvey&) = delete;

  const std::vector<Witness>& witnesses() const { return witnesses_; }
  // Whether the time is long over. The loop has not run then, so silence proves nothing.
  bool is_overdue() const;

 private:
  void ask(rpc::CallChannel& channel);
  void take(Witness witness);
  void end_by(TimePoint time);

  env::Timers& timers_;
  const std::function<void()> done_;
  std::vector<Witness> witnesses_;
  TimePoint end_ = kNever;
  env::Timers::Id timer_ = 0;
  bool is_closing_ = false;
  std::vector<std::unique_ptr<rpc::CallChannel>> channels_;
};

}  // namespace rkv::client
