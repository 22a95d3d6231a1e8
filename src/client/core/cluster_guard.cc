#include "client/core/cluster_guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "client/core/procedures.h"
#include "client/core/server_pool.h"
#include "rpc/channel.h"

namespace rkv::client {
namespace {

rpc::CallOutcome held_back(std::string reason, const rpc_err& error = {}) {
  return {rpc::CallOutcome::Kind::kNotSent, std::move(reason), error};
}

// Returns the server's own problem, if it has one.
std::string why_passed_over(const Witness& witness, const char* otherwise) {
  return fmt::format("{} ({})", witness.problem.empty() ? otherwise : witness.problem,
                     witness.server);
}

std::string why_too_small(const Witness& candidate) {
  return candidate.server +
         " is of another cluster, with fewer members and lower revisions: start the other members. "
         "If they are lost, run 'rkv restore', or restart this program";
}

// Whether a server cannot speak against this choice any more.
bool is_settled(const Witness& each, const Witness& chosen) {
  return are_of_one_cluster(each, chosen) || chosen.succeeds(each);
}

constexpr const char* kIsLeftOver = "this replica is left over from before a restore: stop it";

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

bool ClusterGuard::is_of_cluster(Index index) {
  if (!is_on_) return true;
  if (!has_answered(index)) return false;
  Link& link = links_[index];
  if (link.fits_choice == known_.choices || link.witness.cluster == ClusterId()) return true;
  if (!are_of_one_cluster(link.witness, known_.witness)) return false;
  link.fits_choice = known_.choices;
  return true;
}

bool ClusterGuard::trusts(Index index) { return is_of_cluster(index) && !is_doubt_old(); }

// A removed replica may have a later list that shares no member with the client's. That list counts
// too, because the client may know no other server that still runs.
bool ClusterGuard::trusts_members(Index index) {
  if (!known_.is_chosen()) return !is_torn();
  if (is_of_cluster(index)) return true;
  const Witness& witness = link_of(index).witness;
  return has_answered(index) && witness.is_closed() && witness.continues(known_.witness);
}

void ClusterGuard::forget(Index index) {
  Link& link = link_of(index);
  link.connection = kNoConnection;
  for (Waiter& each : link.waiters) each.connection = kNoConnection;
}

// A server that refuses clients may yet become a member of any cluster, so its answer does not
// last.
void ClusterGuard::identify(Index index, TimePoint until) {
  if (!known_.unheard.empty() && !survey_ && timers_.now() >= known_.ask_after)
    ask_unheard(is_doubt_old());
  Link& link = link_of(index);
  const bool is_outdated =
      link.witness.is_odd() && timers_.now() >= link.answered_at + kRefusalTime;
  if (is_outdated && link.witness.is_closed()) link.connection = kNoConnection;
  if (is_outdated || !link.has_status || !has_answered(index)) ask_status(index, until);
}

void ClusterGuard::ask_status(Index index, TimePoint until) {
  if (std::exchange(links_[index].is_asking, true)) return;
  const auto take = [this, index, sent_at = timers_.now()](const rpc::CallOutcome& outcome,
                                                           const Result<ReplicaStatus>& status) {
    if (is_closed_) return;
    if (status.ok() && !has_answered(index)) greeting_time_ = timers_.now() - sent_at;
    take_status(index, outcome, status);
  };
  if (is_on_) return ask_status_and_lineage(pool_.channel(index), {}, until, take);
  Call<AskStatus>::send(pool_.channel(index), {}, {}, until, take);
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
  link.answered_at = timers_.now();
  link.fits_choice.reset();
  const Witness& witness = link.witness;
  if (witness.cluster == ClusterId()) return settle(index);
  const bool suffices = witness.accounts_for(pool_.given());
  if (!known_.is_chosen()) {
    if (suffices && witness.members >= pool_.size() && !is_torn() && !survey_) choose(witness, {});
  } else if (witness.works() && is_of_cluster(index)) {
    if (!known_.witness.continues(witness)) known_.witness = witness;
    if (suffices) known_.unheard.clear();
  }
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

Duration ClusterGuard::time_for_others(Index index, TimePoint since) {
  if (!has_answered(index)) return {};
  return timers_.now() - std::max(since, links_[index].answered_at);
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
  if (timers_.now() < link.refused_until) return release(index, held_back(link.refusal));
  if (survey_ && is_survey_awaited_) return;
  is_of_cluster(index) ? ask_unheard(true) : begin_survey(index);
}

void ClusterGuard::release(Index index, const rpc::CallOutcome& outcome) {
  for (const Waiter& each : std::exchange(links_[index].waiters, {})) {
    timers_.cancel(each.timer);
    const bool is_stale = outcome.answered() && each.connection != links_[index].connection;
    each.done(is_stale ? rpc::missed_connection(pool_.name(index)) : outcome);
  }
}

// ---- the choice of a cluster --------------------------------------------------------------------

// The survey has connections of its own: those of the pool may be stale, or pause after a failure.
void ClusterGuard::survey(const std::vector<Index>& servers, Duration time,
                          std::function<void(const ClusterSurvey& ended)> take) {
  std::vector<std::unique_ptr<rpc::CallChannel>> channels;
  channels.reserve(servers.size());
  for (const Index each : servers) channels.push_back(pool_.open_further_channel(each));
  survey_.emplace(timers_, std::move(channels), time,
                  [this, choices = known_.choices, take = std::move(take)] {
                    if (survey_ && choices == known_.choices && !survey_->is_overdue())
                      take(*survey_);
                    survey_.reset();
                    settle_soon();
                  });
}

void ClusterGuard::begin_survey(Index index) {
  const Link& link = links_[index];
  const Duration left = link.waiters.front().until - timers_.now();
  const Duration time = known_.is_chosen() ? kSurveyTimeMax : std::min(kSurveyTimeMax, left / 2);
  pool_.learn_known(index);
  std::vector<Index> servers(pool_.size());
  std::iota(servers.begin(), servers.end(), 0);
  is_survey_awaited_ = true;
  survey(servers, time, [this, index, before = link.witness](const ClusterSurvey& ended) {
    const Witnesses& all = ended.witnesses();
    const Witness& candidate = are_of_one_cluster(all[index], before) ? all[index] : before;
    if (!known_.is_chosen()) return choose_first(index, candidate, all);
    std::string why = why_not_follow(candidate, all);
    why.empty() ? choose(candidate, all) : refuse(index, std::move(why));
  });
}

// A server that does not work still answers STATUS and REPLICAS, but with what it knew long ago.
// So the client prefers a restored cluster without a quorum to a member that it has left behind.
void ClusterGuard::choose_first(Index index, const Witness& candidate, const Witnesses& all) {
  const auto works = [&all](const Witness& each) {
    return each.cluster != ClusterId() && each.works() && successor_of(each, all) == nullptr;
  };
  const bool takes_successor = candidate.is_closed() && std::ranges::none_of(all, works);
  const auto is_good = [&](const Witness& each) {
    return takes_successor ? each.serves && each.succeeds(candidate) : works(each);
  };
  const auto good = std::ranges::find_if(all, is_good);
  const bool is_left_over = successor_of(candidate, all) != nullptr;
  const bool is_passed_over =
      good != all.end() && (is_left_over || !candidate.serves ||
                            (candidate.is_odd() && are_of_one_cluster(candidate, *good)));
  const Witness& chosen = is_passed_over ? *good : candidate;
  if (const Witness* const rival = rival_of(chosen, {}, all)) {
    tear(chosen, *rival);
    return refuse(index, known_.why_torn);
  }
  const Witness& larger = known_.larger;
  if (larger.works() && !are_of_one_cluster(chosen, larger) &&
      !may_replace(chosen, all, larger.member_servers(), larger.applied)) {
    return refuse(index, why_too_small(chosen));
  }
  choose(chosen, all);
  if (!is_passed_over) return;
  for (Index i = 0; i < all.size(); ++i) {
    if (!is_good(all[i])) pool_.failed(i);
  }
  release(index, held_back(why_passed_over(
                     candidate, is_left_over ? kIsLeftOver : "this replica reaches no majority")));
}

std::string ClusterGuard::why_not_follow(const Witness& candidate, const Witnesses& all) const {
  const Witness& meant = known_.witness;
  if (candidate.is_closed() || successor_of(candidate, all) != nullptr ||
      (meant.succeeds(candidate) && !candidate.has_quorum)) {
    return why_passed_over(candidate, kIsLeftOver);
  }
  if (const Witness* const rival = rival_of(candidate, meant, all)) {
    return two_clusters_text(candidate, *rival);
  }
  if (!known_.seen || candidate.continues(meant) ||
      may_replace(candidate, all, known_.members, known_.seen())) {
    return {};
  }
  return why_too_small(candidate);
}

void ClusterGuard::tear(const Witness& one, const Witness& other) {
  const Witness& larger = one.members > other.members ? one : other;
  if (larger.works() && one.members != other.members) known_.larger = larger;
  known_.why_torn = two_clusters_text(one, other);
}

void ClusterGuard::refuse(Index index, std::string reason) {
  links_[index].refusal = std::move(reason);
  links_[index].refused_until = timers_.now() + kRefusalTime;
}

// `all` has the servers of the pool, unless none was asked.
void ClusterGuard::choose(const Witness& witness, const Witnesses& all) {
  const bool is_other = known_.choices > 0 && !witness.continues(known_.witness);
  ++known_.choices;
  known_.witness = witness;
  known_.why_torn.clear();
  known_.larger = {};
  known_.members = witness.member_servers();
  known_.unheard.clear();
  for (Index i = 0; i < all.size() && !witness.accounts_for(pool_.given()); ++i) {
    if (pool_.is_given(i) && !is_settled(all[i], witness)) known_.unheard.insert(pool_.name(i));
  }
  known_.asked_at = timers_.now();
  known_.ask_after = known_.asked_at + kDoubtInterval;
  if (is_other && known_.on_other_cluster) known_.on_other_cluster(witness.cluster);
}

// ---- servers that were not heard ----------------------------------------------------------------

bool ClusterGuard::is_doubt_old() const {
  return !known_.unheard.empty() && timers_.now() >= known_.asked_at + kDoubtAgeMax;
}

// While calls wait, a silent server gets about the time that the others have needed. It gets the
// whole time if the chosen cluster has no majority of the servers: that may be a near, empty host.
void ClusterGuard::ask_unheard(bool is_awaited) {
  std::vector<Index> servers;
  for (const std::string& name : known_.unheard) {
    if (const std::optional<Index> index = pool_.find(name)) servers.push_back(*index);
  }
  Duration time = is_awaited ? kSurveyTimeMax : kDoubtInterval;
  if (is_awaited && 2 * known_.witness.members > pool_.given().size())
    time = std::min(time, ClusterSurvey::kGrace + greeting_time_ * 3);
  known_.ask_after = timers_.now() + kDoubtInterval;
  is_survey_awaited_ = is_awaited;
  survey(servers, time, [this, servers, is_awaited](const ClusterSurvey& ended) {
    if (is_awaited || ended.is_conclusive()) known_.asked_at = timers_.now();
    for (std::size_t i = 0; i < servers.size() && known_.is_chosen(); ++i)
      hear(servers[i], ended.witnesses()[i]);
  });
}

// The client drops its cluster if a late answer outweighs it. It then chooses as a new client does.
void ClusterGuard::hear(Index index, const Witness& late) {
  const Witness& chosen = known_.witness;
  if (is_settled(late, chosen)) known_.unheard.erase(pool_.name(index));
  if (!outweighs(late, chosen)) return;
  tear(chosen, late);
  known_.witness = {};
  known_.unheard.clear();
  ++known_.choices;
}

}  // namespace rkv::client
