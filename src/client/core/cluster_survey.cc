#include "client/core/cluster_survey.h"

#include <algorithm>
#include <set>
#include <utility>

#include "client/core/procedures.h"

namespace rkv::client {

ClusterSurvey::ClusterSurvey(env::Timers& timers,
                             std::vector<std::unique_ptr<rpc::CallChannel>> channels, Duration time,
                             std::function<void()> done)
    : timers_(timers),
      done_(std::move(done)),
      witnesses_(channels.size()),
      channels_(std::move(channels)) {
  end_by(timers_.now() + time);
  tick();
  for (std::size_t i = 0; i < channels_.size(); ++i) ask(i);
}

ClusterSurvey::~ClusterSurvey() {
  is_closing_ = true;
  timers_.cancel(timer_);
  channels_.clear();
}

bool ClusterSurvey::is_overdue() const { return timers_.now() > end_ + kGrace; }

bool ClusterSurvey::is_conclusive() const {
  constexpr int kTicksForAnAnswer = 10;  // with a look-up and a handshake
  return ended_in_time_ == channels_.size() || ticks_ > kTicksForAnAnswer;
}

void ClusterSurvey::tick() {
  ++ticks_;
  tick_timer_.start(kGrace, [this] { tick(); });
}

// A replica serves in spite of most problems, such as a full disk. One without a lineage shows that
// by its answer to SESSION.
void ClusterSurvey::ask(std::size_t index) {
  rpc::CallChannel& channel = *channels_[index];
  const auto on_status = [this, index, &channel](const auto& /*outcome*/,
                                                 const Result<ReplicaStatus>& status) {
    Witness witness = status.ok() ? Witness::of(status.value()) : Witness();
    if (!status.ok() || witness.serves || witness.lineage) return take(index, std::move(witness));
    Call<OpenSession>::send(channel, {}, {}, end_,
                            [this, index, &channel, witness](
                                const auto& /*outcome*/, const Result<Session>& session) mutable {
                              witness.serves = session.ok() && channel.connections_lost() == 0;
                              take(index, std::move(witness));
                            });
  };
  ask_status_and_lineage(channel, {}, end_, on_status);
}

void ClusterSurvey::take(std::size_t index, Witness witness) {
  if (is_closing_) return;
  witnesses_[index] = std::move(witness);
  const TimePoint now = timers_.now();
  if (now < end_ && ++ended_in_time_ == channels_.size()) return end_by(now);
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
