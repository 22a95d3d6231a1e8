#include "server/members/log_changes.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "model/cluster/remedies.h"
#include "model/kv/command.h"
#include "server/members/member_edits.h"

namespace rkv::members {
namespace {

// A new member gets its vote when it lacks fewer chosen values than this. It needs them to vote, so
// writes would have to wait for more.
constexpr Position kNearlyUpToDate = 1000;

}  // namespace

// An entry above the list is chosen: a majority of the new members has voted for it, or knows it.
bool LogChanges::is_finished() const {
  return in_force().slot == 0 || environment_.store.applied() > in_force().slot;
}

Status LogChanges::check_takes_lost() const {
  return Status::invalid(
      "under replication paxos a lost replica is removed and replaced like any other: leave out "
      "--lost");
}

// Returns the names of the voters that are down, or nothing if a majority is up.
std::optional<std::string> LogChanges::too_many_down(const std::vector<ReplicaId>& voters) const {
  std::size_t up = !std::ranges::contains(voters, environment_.cluster.self) ? 0 : 1;
  std::string down;
  for (const env::PeerState& peer : environment_.peers.states()) {
    if (!std::ranges::contains(voters, peer.id)) continue;
    if (peer.up) {
      ++up;
    } else {
      down += (down.empty() ? "" : ", ") + name_of(peer.id);
    }
  }
  return up >= voters.size() / 2 + 1 ? std::nullopt : std::optional(down);
}

std::vector<ReplicaId> LogChanges::present_voters() const {
  if (in_force().slot != 0) return in_force().list.voters();
  return ids_of(environment_.cluster.replicas);
}

Status LogChanges::check(const MemberList& next) const {
  const bool has_leader = environment_.manager.role().leader != ReplicaId();
  if (const auto down = has_leader ? std::nullopt : too_many_down(present_voters())) {
    return Status::unavailable("a change of members needs a majority, but this is down: " + *down +
                               ". If no majority ever comes back, " + kRecoverAloneAdvice);
  }
  const std::optional<std::string> down = too_many_down(next.voters());
  if (!down) return {};
  return Status::unavailable("afterwards no majority would be left, because this is down: " +
                             *down);
}

void LogChanges::propose(Proposal proposal, Done done) {
  kv::Command command;
  command.kind = kv::Command::Kind::kMembers;
  command.members = std::make_shared<const MemberList>(std::move(proposal.next));
  environment_.manager.write(
      command, [done = std::move(done)](const replica::WriteResult& write) mutable {
        if (!write.status.ok() || write.applied.outcome == kv::Applied::Outcome::kApplied)
          return done(write.status, {});
        done(Status::unavailable(*write.applied.result + "; try again in a moment"), {});
      });
}

void LogChanges::after_turn() {
  const MembersAt& members = in_force();
  if (members.slot == 0 || is_promoting_ || !is_finished()) return;
  for (const ReplicaId id : members.list.learners()) {
    const std::optional<Position> learned = environment_.paxos.learned_by(id);
    // It must know the present list, or the next one might wait for a replica that never came.
    if (!learned || *learned < members.slot) continue;
    if (*learned + kNearlyUpToDate < environment_.store.applied()) continue;
    MemberList list = with_vote(members.list, id);
    list.after = members.slot;
    is_promoting_ = true;
    environment_.logger.info("{} is up to date and gets its vote", name_of(id));
    propose({std::move(list), {}, {}},
            [this](const Status&, const EndedTransactions&) { is_promoting_ = false; });
    return;
  }
}

}  // namespace rkv::members
