// The part of a coordinator that follows the members: they go down, come up, and change.

#include <algorithm>
#include <utility>

#include "replication/twopc/coordinator.h"

namespace rkv::twopc {

void Coordinator::peer_is_down(ReplicaId peer, const std::string& reason) {
  end_all_undecided(Status::unavailable(reason));
  Outbox& outbox = outbox_of(peer);
  outbox.prepares.clear();
  drop_commits_to_send(outbox);
  if (std::ranges::none_of(context_.members, &Member::up)) give_up_aborts(kNever);
}

// The member may not have heard the outcomes that it has not acknowledged.
void Coordinator::peer_is_up(ReplicaId peer) {
  Outbox& outbox = outbox_of(peer);
  drop_commits_to_send(outbox);
  outbox.outcomes_again_at = context_.now;
  unfinished_.for_each([&](const TxnId& id, const UnfinishedCommits::Commit& commit) {
    if (!commit.is_durable || (commit.missing & bit_of(peer)) == 0) return;
    outbox.outcomes.push_back({id, Decision::kCommit});
  });
}

// Bits stand for places among the members, so they move.
void Coordinator::members_changed(const std::vector<ReplicaId>& before) {
  std::vector<std::size_t> places;  // now, of each earlier member; the size: it has left
  const std::vector<Member>& members = context_.members;
  for (const ReplicaId id : before) {
    const auto found =
        std::ranges::find_if(members, [id](const Member& each) { return each.id == id; });
    places.push_back(static_cast<std::size_t>(found - members.begin()));
  }
  std::vector<Outbox> outboxes(members.size());
  std::vector<Inbox> inboxes(members.size());
  for (std::size_t i = 0; i < places.size() && i < outboxes_.size(); ++i) {
    if (places[i] == members.size()) continue;
    outboxes[places[i]] = std::move(outboxes_[i]);
    inboxes[places[i]] = std::move(inboxes_[i]);
  }
  outboxes_ = std::move(outboxes);
  inboxes_ = std::move(inboxes);
  unfinished_.move_members(places);
  while (!open_.empty()) {
    end(*open_.front().second, Status::unavailable("the members of the cluster have changed"),
        false);
  }
  // No member is left that could commit them.
  while (members.empty() && !open_aborts_.empty()) {
    abort_is_final({context_.options.self, context_.incarnation, open_aborts_.begin()->first});
  }
}

bool Coordinator::is_quiet(ReplicaId lost) const {
  if (!is_running_ || !open_.empty() || !deciding_.empty()) return false;
  const std::uint32_t others = context_.is_member(lost) ? ~bit_of(lost) : ~0U;
  bool is_quiet = true;
  // The member that makes an abort final may be about to leave, so all others must have it.
  for (std::size_t i = 0; i < outboxes_.size(); ++i) {
    const bool has_all = outboxes_[i].outcomes.empty() && outboxes_[i].decides_in_flight == 0;
    is_quiet &= has_all || context_.members[i].id == lost;
  }
  unfinished_.for_each([&](const TxnId& /*id*/, const UnfinishedCommits::Commit& commit) {
    is_quiet &= commit.is_durable && (commit.missing & others) == 0;
  });
  return is_quiet;
}

}  // namespace rkv::twopc
