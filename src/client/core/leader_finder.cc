#include "client/core/leader_finder.h"

#include <algorithm>
#include <utility>

#include "client/core/procedures.h"

namespace rkv::client {
namespace {

constexpr Duration kWhoLeadsTimeout = seconds(1);
// A program that makes a single call asks nothing. By then the pool has learnt the other servers.
constexpr Duration kWhoLeadsAfter = milliseconds(20);

}  // namespace

LeaderFinder::~LeaderFinder() {
  timers_.cancel(ask_timer_);
  timers_.cancel(silence_timer_);
}

std::optional<LeaderFinder::Index> LeaderFinder::leader() {
  if (leader_ && !pool_.works(*leader_)) {
    leader_.reset();
    ask_after_ = kLongAgo;
  }
  return leader_;
}

bool LeaderFinder::sent(Index server) {
  if (server != leader_) return false;
  if (calls_at_leader_++ == 0) silent_since_ = timers_.now();
  if (silence_timer_ == 0) watch_silence();
  return true;
}

void LeaderFinder::ended(bool was_at_leader) {
  if (was_at_leader) --calls_at_leader_;
}

void LeaderFinder::answered(Index server) {
  if (server == leader_) silent_since_ = timers_.now();
  if (ask_timer_ != 0 || timers_.now() < ask_after_) return;
  ask_timer_ = timers_.after(kWhoLeadsAfter, [this, server] {
    ask_timer_ = 0;
    ask_after_ = timers_.now() + kAskAgain;
    if (pool_.size() > 1 && !is_asking_) ask(server, true);
  });
}

void LeaderFinder::watch_silence() {
  silence_timer_ = timers_.after(kSilence / 2, [this] {
    silence_timer_ = 0;
    if (calls_at_leader_ == 0 || !leader_) return;
    watch_silence();
    if (is_asking_ || timers_.now() - silent_since_ < kSilence) return;
    const std::optional<Index> other = pool_.choose({*leader_});
    if (other && pool_.works(*other)) ask(*other, true);
  });
}

void LeaderFinder::ask(Index server, bool may_ask_on) {
  // A question to the leader must not hold up the one that its silence calls for.
  const bool holds_others = server != leader_;
  is_asking_ |= holds_others;
  Call<AskMembers>::send(pool_.channel(server), {}, {}, timers_.now() + kWhoLeadsTimeout,
                         [this, server, may_ask_on, holds_others](
                             const rpc::CallOutcome& /*outcome*/, const Result<Members>& members) {
                           if (holds_others) is_asking_ = false;
                           if (members.ok()) take(server, members.value(), may_ask_on);
                         });
}

void LeaderFinder::take(Index server, const Members& members, bool may_ask_on) {
  const Member* const leads = members.list.find(members.leader);
  if (leads == nullptr) return;  // an election, or a replication without a leader
  const bool is_direct = std::ranges::any_of(members.list.members, [&](const Member& each) {
    return Server{each.address.host, each.address.client_port} == pool_.server(server);
  });
  const std::optional<Index> named = pool_.find(leads->address, is_direct);
  if (named == leader_) return;
  const std::optional<Index> former = std::exchange(leader_, std::nullopt);
  if (named == server) {
    leader_ = server;
  } else if (named && may_ask_on) {
    ask(*named, false);
  }
  const bool was_silent = calls_at_leader_ > 0 && timers_.now() - silent_since_ >= kSilence;
  if (former && former != server && was_silent) pool_.hang_up(*former);
}

}  // namespace rkv::client
