#include "etcd/upstream/cluster_probe.h"

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "client/core/cluster_verdict.h"
#include "etcd/upstream/first_server.h"

namespace rkv::etcd {
namespace {

constexpr Duration kStatusTimeout = milliseconds(1500);
constexpr Duration kStatusInterval = seconds(1);
constexpr Duration kShortStatusInterval = milliseconds(100);
// Streams end after this many probes without a leader: 3 to 4 s after its loss, as in etcd.
constexpr std::uint64_t kLeaderlessProbesMax = 2;
// A new cluster raises its level as soon as it has a leader, which is its revision 1. A probe waits
// this long for that revision before it ends, and this long before it writes.
constexpr Duration kFoundingUsualTime = seconds(1);
constexpr Duration kFoundingTimeMax = seconds(10);

bool is_of_same_process(const client::ReplicaStatus& first, const client::ReplicaStatus& later) {
  return first.cluster == later.cluster && first.replica == later.replica &&
         first.incarnation == later.incarnation && first.uptime <= later.uptime;
}

// kInvalid has another meaning for a probe.
Status failed_probe(const Status& status) {
  return status.code() == StatusCode::kDenied ? status : Status::unavailable(status.reason());
}

}  // namespace

ClusterProbe::ClusterProbe(Upstream& upstream, std::string first_server,
                           std::function<void(const Status&)> on_probed)
    : upstream_(upstream),
      view_(upstream.view()),
      health_(view_.health),
      first_server_(std::move(first_server)),
      on_probed_(std::move(on_probed)),
      timer_(upstream.timers()) {
  ask();
}

void ClusterProbe::on_new_cluster() {
  last_status_.reset();
  if (timer_.is_running()) ask();
}

bool ClusterProbe::is_leader_lost() const {
  return health_.leaderless_probes >= kLeaderlessProbesMax;
}

void ClusterProbe::ask() {
  timer_.stop();
  upstream_.call(Channel::kRenewals, client::AskStatus(),
                 [this, begun = view_.mark()](const auto& answer) { on_status(begun, answer); },
                 {kStatusTimeout});
}

void ClusterProbe::on_status(const Mark& mark, const Result<client::ReplicaStatus>& answer) {
  if (!answer.ok()) {
    figures_.first_leads = false;
    if (answer.status().code() != StatusCode::kBusy) ++health_.leaderless_probes;
    return end_probe(failed_probe(answer.status()));
  }
  const client::ReplicaStatus& status = answer.value();
  if (!status.paxos) {
    return end_probe(Status::invalid("the cluster has replication " +
                                     printable(status.replication) + ", but paxos is needed"));
  }
  if (mark.generation != view_.generation()) return ask();
  if (!upstream_.accept(view_.on_status(mark, status))) return try_read(mark, status);
  view_.set_member(status.replica);
  check_history(status);
  note_figures(status);
  const bool knows_leader = status.leader != ReplicaId();
  if (knows_leader) health_.leaderless_probes = 0;
  health_.is_ready = health_.is_ready || status.applied > 0;
  if (knows_leader && !health_.is_ready) return on_empty_replica();
  empty_since_.reset();
  has_written_ = false;
  const bool is_behind = mark.generation == view_.generation() && status.applied < mark.seen;
  !knows_leader || is_behind ? try_read(mark, status) : end_probe({});
}

// A write beside that of the founder would take a second revision, and one more for each gateway.
void ClusterProbe::on_empty_replica() {
  const TimePoint now = upstream_.timers().now();
  const TimePoint since = empty_since_.value_or(now);
  empty_since_ = since;
  if (now - since < kFoundingTimeMax) {
    return leave_empty_replica(now - since < kFoundingUsualTime);
  }
  if (std::exchange(has_written_, false)) return leave_empty_replica(false);
  upstream_.call(Channel::kCalls, client::TryHealth{true},
                 [this](const auto& trial) { on_first_write(trial); }, {kStatusTimeout});
}

// One replica may be cut off, or lag. A linearizable read goes on to the others, and the replica
// that serves it has caught up.
void ClusterProbe::try_read(const Mark& mark, const client::ReplicaStatus& status) {
  const auto on_answer = [this, mark, status](const Result<client::HealthTrial>& read) {
    if (!read.ok()) {
      const bool is_unavailable = read.status().code() == StatusCode::kUnavailable;
      if (is_unavailable && status.leader == ReplicaId()) ++health_.leaderless_probes;
      return end_probe(health_.is_ready ? Status() : failed_probe(read.status()));
    }
    health_.leaderless_probes = 0;
    if (!health_.is_ready) {
      return ask();
    }
    const bool is_there = read.value().server == status.server;
    if (is_there && status.applied < mark.seen) return ask_after_read(mark, status);
    end_probe({});
  };
  upstream_.call(Channel::kRenewals, client::TryHealth(), on_answer, {kStatusTimeout});
}

void ClusterProbe::ask_after_read(const Mark& mark, const client::ReplicaStatus& before) {
  const auto on_answer = [this, mark, before](const Result<client::ReplicaStatus>& after) {
    if (after.ok() && is_of_same_process(before, after.value())) {
      upstream_.accept(view_.on_answer(mark, before.cluster, after.value().applied, true));
    }
    end_probe({});
  };
  upstream_.call(Channel::kRenewals, client::AskStatus(), on_answer, {kStatusTimeout});
}

// The answer has no revision, so the status is asked again.
void ClusterProbe::on_first_write(const Result<client::HealthTrial>& trial) {
  has_written_ = trial.ok();
  has_written_ ? ask() : end_probe(failed_probe(trial.status()));
}

// Makes a linearizable read, which leads the next probe to a replica that serves. STATUS alone does
// not: a replica that waits for a state knows the leader and answers it, but applies nothing.
void ClusterProbe::leave_empty_replica(bool is_patient) {
  const auto on_answer = [this, is_patient](const Result<client::HealthTrial>& read) {
    if (is_patient && read.ok()) return timer_.start(kShortStatusInterval, [this] { ask(); });
    end_probe(read.ok() ? Status::unavailable("it has applied no write yet")
                        : failed_probe(read.status()));
  };
  upstream_.call(Channel::kRenewals, client::TryHealth(), on_answer, {kStatusTimeout});
}

void ClusterProbe::note_figures(const client::ReplicaStatus& status) {
  const std::uint64_t generation = view_.generation();
  if (std::exchange(figures_generation_, generation) != generation) figures_ = {};
  figures_.on_status(status, is_from_server(status, first_server_));
}

// A history is empty after a start too, but only until the next write.
void ClusterProbe::check_history(const client::ReplicaStatus& status) {
  const std::optional<client::ReplicaStatus> last = std::exchange(last_status_, status);
  const bool has_gone_on =
      last && is_of_same_process(*last, status) && last->applied < status.applied;
  if (!has_gone_on || counter_of(status, "history_oldest").value_or(0) <= status.applied) return;
  const std::string line = fmt::format(
      "replica {} keeps no history, so watches and long ranges fail: raise its --history-mb",
      status.replica.value);
  upstream_.warn(line, LogLevel::kError);
}

void ClusterProbe::end_probe(const Status& status) {
  health_.is_shut_out = status.code() == StatusCode::kDenied;
  const bool is_settled = view_.serves() || health_.is_shut_out;
  timer_.start(is_settled ? kStatusInterval : kShortStatusInterval, [this] { ask(); });
  on_probed_(status);
}

}  // namespace rkv::etcd
