#include "replication/paxos/reach.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace rkv::paxos {
namespace {

// The others have the time of this many elections to choose a leader that can be called.
constexpr std::int64_t kElectionsMax = 6;
// If they do not, any leader is taken for this many times as long.
constexpr std::int64_t kAnyLeaderFactor = 5;

}  // namespace

void Reach::start() {
  started_at_ = context_.now;
  leaderless_since_ = context_.now;
}

void Reach::peer_is_up(ReplicaId peer, bool up) {
  TimePoint& down_since = down_since_.try_emplace(peer, started_at_).first->second;
  down_since = up ? kNever : std::min(down_since, context_.now);
  if (up) leaderless_since_ = context_.now;
}

bool Reach::refuses_candidate(ReplicaId candidate) {
  if (!refuses(candidate)) return false;
  const Options& options = context_.options;
  const Duration patience = std::max(options.leaderless_max, options.election_max * kElectionsMax);
  if (context_.now < leaderless_since_ + patience) return true;
  refuses_nobody_until_ = context_.now + patience * kAnyLeaderFactor;
  return false;
}

bool Reach::refuses_leader(ReplicaId leader) {
  saw_leader();
  if (!refuses(leader)) return false;
  refused_leader_ = leader;
  refused_at_ = context_.now;
  return true;
}

ReplicaId Reach::refused_leader() const {
  return context_.now < refused_at_ + context_.options.election_max ? refused_leader_ : ReplicaId{};
}

bool Reach::refuses(ReplicaId peer) const {
  const auto found = down_since_.find(peer);
  const TimePoint down_since = found == down_since_.end() ? started_at_ : found->second;
  if (down_since == kNever || context_.now - down_since < context_.options.unreachable_max) {
    return false;
  }
  return context_.now >= refuses_nobody_until_ && reaches_majority();
}

// Whether this replica and the voters that it can call could elect a leader.
bool Reach::reaches_majority() const {
  if (!context_.is_voter()) return false;
  std::size_t reached = 1;
  context_.for_each_peer([this, &reached](ReplicaId peer) {
    if (context_.is_up(peer)) ++reached;
  });
  return reached >= context_.quorum.majority();
}

}  // namespace rkv::paxos
