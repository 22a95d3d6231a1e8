#include "client/core/cluster_guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "client/core/cluster_verdict.h"
#include "client/core/procedures.h"
#include "client/core/server_pool.h"
#include "rpc/channel.h"

namespace rkv::client {
namespace {

rpc::CallOutcome held_back(std::string reason, const rpc_err& error = {}) {
  return {rpc::CallOutcome::Kind::kNotSent, std::move(reason), error};
}

// The witness that speaks against the candidate's cluster, or null. A member without a quorum may
// be left over from a cluster that was replaced, so it counts only against a smaller cluster.
const ClusterSurvey::Witness* rival_of(const ClusterSurvey::Witness& candidate,
                                       const ClusterId& meant,
                                       const std::vector<ClusterSurvey::Witness>& witnesses) {
  const bool is_new = meant == ClusterId();
  const ClusterSurvey::Witness* rival = nullptr;
  bool is_served = candidate.serves;
  for (const ClusterSurvey::Witness& each : witnesses) {
    if (!each.serves || each.cluster == ClusterId()) continue;
    is_served |= each.cluster == candidate.cluster;
    const bool differs = is_new ? each.cluster != candidate.cluster : each.cluster == meant;
    if (differs && (each.has_quorum || each.members > candidate.members)) rival = &each;
  }
  return is_new && !is_served ? nullptr : rival;
}

}  // namespace

void ClusterGuard::close() {
  is_closed_ = true;
  survey_.reset();
  timers_.cancel(settle_timer_);
  for (Index i = 0; i < links_.size(); ++i) release(i, held_back("the client was closed"));
}

ClusterGuard::Link& ClusterGuard::link_of(Index index) {
  if (index >= links_.size()) links_.resize(index + 1);
  return links_[index];
}

bool ClusterGuard::has_answered(Index index) {
  return link_of(index).connection == pool_.channel(index).connections_lost();
}

ClusterId ClusterGuard::cluster(Index index) {
  return has_answered(index) ? links_[index].witness.cluster : ClusterId();
}

bool ClusterGuard::trusts(Index index) {
  if (!is_on_) return true;
  if (!has_answered(index)) return false;
  const ClusterId& named = links_[index].witness.cluster;
  return named == known_.id || named == ClusterId();
}

void ClusterGuard::forget(Index index) {
  Link& link = link_of(index);
  link.connection = kNoConnection;
  for (Waiter& each : link.waiters) each.connection = kNoConnection;
}

void ClusterGuard::identify(Index index, TimePoint until) {
  Link& link = link_of(index);
  if ((link.has_status && has_answered(index)) || std::exchange(link.is_asking, true)) return;
  Call<AskStatus>::send(
      pool_.channel(index), {}, {}, until,
      [this, index](const rpc::CallOutcome& outcome, const Result<ReplicaStatus>& status) {
        if (!is_closed_) take_status(index, outcome, status);
      });
}

void ClusterGuard::take_status(Index index, const rpc::CallOutcome& outcome,
                               const Result<ReplicaStatus>& status) {
  Link& link = links_[index];
  link.is_asking = false;
  // Each waiter has a deadline of its own.
  if (outcome.error.re_status == RPC_TIMEDOUT) return settle_soon();
  if (outcome.kind == rpc::CallOutcome::Kind::kNotSent || outcome.error.re_status == RPC_CANTRECV) {
    return release(index, held_back(outcome.reason, outcome.error));
  }
  link.connection = pool_.channel(index).connections_lost();
  link.has_status = status.ok();
  link.witness = status.ok() ? Witness::of(status.value()) : Witness();
  link.refused_until = kLongAgo;
  const bool is_first = known_.id == ClusterId() && !is_torn() && !survey_;
  if (is_first && link.witness.members >= pool_.size()) known_.id = link.witness.cluster;
  settle(index);
}

void ClusterGuard::check(Index index, TimePoint until, Checked done) {
  std::list<Waiter>& waiters = link_of(index).waiters;
  const auto waiter = waiters.insert(
      waiters.end(), {std::move(done), until, pool_.channel(index).connections_lost()});
  waiter->timer = timers_.at(until, [this, index, waiter, time = until - timers_.now()] {
    const Checked late = std::move(waiter->done);
    links_[index].waiters.erase(waiter);
    late(unchecked_within(index, time));
  });
  has_answered(index) ? settle_soon() : identify(index, until);
}

rpc::CallOutcome ClusterGuard::unchecked_within(Index index, Duration time) {
  const char* what = has_answered(index) ? "its cluster was not confirmed" : "no answer";
  if (pool_.channel(index).flow().is_looking_up) what = "the name was not found";
  return held_back(
      fmt::format("{}: {} within {} ms", pool_.name(index), what, (time + microseconds(999)).ms()));
}

void ClusterGuard::settle_soon() {
  if (settle_timer_ != 0) return;
  settle_timer_ = timers_.at(timers_.now(), [this] {
    settle_timer_ = 0;
    for (Index i = 0; i < links_.size(); ++i) settle(i);
  });
}

// Takes the next step for the waiters of a server.
void ClusterGuard::settle(Index index) {
  const Link& link = links_[index];
  if (link.waiters.empty()) return;
  if (!has_answered(index)) return identify(index, link.waiters.back().until);
  if (trusts(index)) return release(index, {rpc::CallOutcome::Kind::kAnswered, {}, {}});
  if (timers_.now() < link.refused_until) return release(index, held_back(refusal_));
  if (!survey_) begin_survey(index);
}

void ClusterGuard::release(Index index, const rpc::CallOutcome& outcome) {
  for (const Waiter& each : std::exchange(links_[index].waiters, {})) {
    timers_.cancel(each.timer);
    const bool is_stale = outcome.answered() && each.connection != links_[index].connection;
    each.done(is_stale ? rpc::missed_connection(pool_.name(index)) : outcome);
  }
}

// The survey has connections of its own: those of the pool may be stale, or pause after a failure.
void ClusterGuard::begin_survey(Index index) {
  const Link& link = links_[index];
  const Duration left = link.waiters.front().until - timers_.now();
  const Duration time =
      known_.id == ClusterId() ? std::min(kSurveyTimeMax, left / 2) : kSurveyTimeMax;
  pool_.learn_known(index);
  survey_.emplace(timers_, pool_.open_further_channels(), time,
                  [this, index, candidate = link.witness, meant = known_.id] {
                    end_survey(index, candidate, meant);
                  });
}

void ClusterGuard::end_survey(Index index, const Witness& candidate, const ClusterId& meant) {
  if (survey_ && meant == known_.id && !survey_->is_overdue()) {
    if (const Witness* const rival = rival_of(candidate, meant, survey_->witnesses())) {
      refusal_ =
          two_clusters_text(candidate.server, candidate.cluster, rival->server, rival->cluster);
      links_[index].refused_until = timers_.now() + kRefusalTime;
    } else {
      known_.id = candidate.cluster;
    }
  }
  survey_.reset();
  settle_soon();
}

}  // namespace rkv::client
