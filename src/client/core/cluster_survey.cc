#include "client/core/cluster_survey.h"

#include <algorithm>
#include <set>
#include <utility>

#include "client/core/cluster_verdict.h"
#include "client/core/procedures.h"

namespace rkv::client {

ClusterSurvey::Witness ClusterSurvey::Witness::of(const ReplicaStatus& status) {
  const std::size_t members = status.peers.size() + 1;
  const auto up = static_cast<std::size_t>(std::ranges::count(status.peers, true, &PeerStatus::up));
  return {.server = status.server,
          .cluster = binding_cluster_of(status),
          .replica = status.replica,
          .members = members,
          .serves = status.problem.empty(),
          .has_quorum = status.leader != ReplicaId() || 2 * (up + 1) > members};
}

ClusterSurvey::ClusterSurvey(env::Timers& timers,
                             std::vector<std::unique_ptr<rpc::CallChannel>> channels, Duration time,
                             std::function<void()> done)
    : timers_(timers), done_(std::move(done)), channels_(std::move(channels)) {
  end_by(timers_.now() + time);
  for (const auto& channel : channels_) ask(*channel);
}

ClusterSurvey::~ClusterSurvey() {
  is_closing_ = true;
  timers_.cancel(timer_);
  channels_.clear();
}

bool ClusterSurvey::is_overdue() const { return timers_.now() > end_ + kGrace; }

// A replica serves in spite of most problems, such as a full disk. If not, it refuses SESSION.
void ClusterSurvey::ask(rpc::CallChannel& channel) {
  const auto on_status = [this, &channel](const auto& /*outcome*/,
                                          const Result<ReplicaStatus>& status) {
    Witness witness = status.ok() ? Witness::of(status.value()) : Witness();
    if (!status.ok() || witness.serves) return take(std::move(witness));
    Call<OpenSession>::send(
        channel, {}, {}, end_,
        [this, &channel, witness](const auto& /*outcome*/, const Result<Session>& session) mutable {
          witness.serves = session.ok() && channel.connections_lost() == 0;
          take(std::move(witness));
        });
  };
  Call<AskStatus>::send(channel, {}, {}, end_, on_status);
}

void ClusterSurvey::take(Witness witness) {
  if (is_closing_) return;
  witnesses_.push_back(std::move(witness));
  const TimePoint now = timers_.now();
  if (witnesses_.size() == channels_.size()) return end_by(now);
  std::set<ReplicaId> replicas;  // a list may have one replica under two names
  for (const Witness& each : witnesses_) {
    if (each.cluster != ClusterId()) replicas.insert(each.replica);
  }
  if (2 * replicas.size() > channels_.size()) end_by(now + kGrace);
}

void ClusterSurvey::end_by(TimePoint time) {
  if (time >= end_) return;
  end_ = time;
  timers_.cancel(timer_);
  timer_ = timers_.at(end_, [this, done = done_] {
    timer_ = 0;
    done();
  });
}

}  // namespace rkv::client
