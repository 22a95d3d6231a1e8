#include "rkvd/lineage_keeper.h"

#include <string>

#include "client/core/procedures.h"
#include "server/datadir/restore_notes.h"

namespace rkv::daemon {
namespace {

// A start waits for its peers for longer, so the first answer mostly comes before it serves.
constexpr Duration kPeerLookInterval = milliseconds(400);
constexpr Duration kLineageCallTime = seconds(5);
// Until the next question to the same peer.
constexpr Duration kPauseAfterSilence = seconds(1);
constexpr Duration kPauseAfterAnswer = seconds(5);

}  // namespace

LineageKeeper::LineageKeeper(const Parts& parts) : parts_(parts) {
  parts.peer_service.show_lineage([this] { return lineage(); });
  if (!parts.node.cluster.peers().empty() || parts.data.members.newest().slot != 0)
    timer_.start(kPeerLookInterval, [this] { look_at_peers(); });
}

Lineage LineageKeeper::lineage() const {
  const Cluster& cluster = parts_.node.cluster;
  Lineage own{cluster.id, former_, parts_.data.members.newest(), parts_.peers.problem().empty(),
              parts_.manager.role().needs_state};
  if (own.members.slot != 0) return own;
  Lineage::Disks disks = parts_.meetings.admission().disks();
  own.members.list = {};
  for (const ReplicaAddress& each : cluster.replicas) {
    own.members.list.members.push_back({each, disks[each.id], true, {}});
  }
  return own;
}

// A failed write would stop the replica, so the ids stay in memory while the disk is full.
void LineageKeeper::learn_from(ReplicaId peer) {
  parts_.peers.call(wire::kPeerLineage, peer, {}, [this](const env::Called<Lineage>& called) {
    if (!called.status.ok() || !former_.merge(called.answer.former)) return;
    if (!parts_.manager.role().has_room) return;
    parts_.data.metadata.put(datadir::kFormerIdsKey, xdr::encode(former_), [] {});
  });
}

void LineageKeeper::look_at_peers() {
  timer_.start(kPeerLookInterval, [this] { look_at_peers(); });
  std::erase_if(questions_, [this](auto& each) { return each.second.next_at <= timers_.now(); });
  const admission::Admission& admission = parts_.meetings.admission();
  if (!admission.is_founded() || admission.is_removed()) return;
  for (const ReplicaAddress& peer : parts_.node.cluster.peers()) {
    if (admission.meets(peer.id) || questions_.contains(peer.id)) continue;
    ask(peer, questions_[peer.id]);
  }
}

void LineageKeeper::ask(const ReplicaAddress& peer, Question& question) {
  question.next_at = kNever;
  question.channel = parts_.peers.open_client_port(peer, no_log_);
  client::Call<client::AskLineage>::send(
      *question.channel, {}, {}, timers_.now() + kLineageCallTime,
      [this, &question](const rpc::CallOutcome& outcome, const Result<Lineage>& answer) {
        question.next_at =
            timers_.now() + (outcome.answered() ? kPauseAfterAnswer : kPauseAfterSilence);
        if (answer.ok()) judge(answer.value());
      });
}

void LineageKeeper::judge(const Lineage& of_peer) {
  const Lineage own = lineage();
  const Returner self{own.cluster, parts_.node.cluster.self, own.disks(), own.members.slot,
                      parts_.data.files.identity().held_for.has_value()};
  const std::string why = why_left_behind(self, of_peer);
  if (!why.empty()) parts_.meetings.removed(why);
}

}  // namespace rkv::daemon
