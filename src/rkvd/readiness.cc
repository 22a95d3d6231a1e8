#include "rkvd/readiness.h"

#include <algorithm>
#include <string>

#include "client/core/procedures.h"
#include "server/wire/peer_messages.h"

namespace rkv::daemon {
namespace {

constexpr Duration kReportInterval = seconds(2);

}  // namespace

Readiness::Readiness(const Cluster& cluster, peers::Peers& peers, env::Timers& timers)
    : cluster_(cluster), peers_(peers), timers_(timers) {
  timer_.start(kReportInterval, [this] { ask_peers(); });
}

Status Readiness::check() {
  const Member* const self = cluster_.members.find(cluster_.self);
  if (self != nullptr && !self->votes) {
    return Status::unavailable("this replica is new, and has no vote yet");
  }
  const std::vector<ReplicaId> missing = is_reached_ ? std::vector<ReplicaId>() : awaited();
  is_reached_ = missing.empty();
  if (is_reached_) return {};
  return Status::unavailable("this replica has just started, and " + name_of(missing.front()) +
                             " has not reached it yet");
}

std::vector<ReplicaId> Readiness::awaited() const {
  const bool is_patient = timers_.now() < began_ + kWaitForDown;
  std::vector<ReplicaId> missing;
  for (const ReplicaAddress& peer : cluster_.for_clients()) {
    const Member* const member = cluster_.members.find(peer.id);
    if (peer.id == cluster_.self || (member != nullptr && !member->votes)) continue;
    if (peers_.has_called(peer.id) && peers_.is_up(peer.id)) continue;
    const bool serves = std::ranges::any_of(up_at_, [&](const auto& each) {
      return peers_.is_up(each.first) && each.second.contains(peer.id);
    });
    if (is_patient || serves) missing.push_back(peer.id);
  }
  return missing;
}

// A voter may serve with the others although it does not reach this replica. Only they can tell.
void Readiness::ask_peers() {
  is_reached_ = is_reached_ || awaited().empty();
  if (is_reached_) return;
  timer_.start(kReportInterval, [this] { ask_peers(); });
  if (timers_.now() + kReportInterval * 3 < began_ + kWaitForDown) return;
  for (const ReplicaAddress& peer : cluster_.peers()) {
    if (!peers_.is_up(peer.id) || !asked_.insert(peer.id).second) continue;
    peers_.call(wire::kReport, peer.id, {},
                [this, id = peer.id](const env::Called<wire::Report>& called) {
                  asked_.erase(id);
                  up_at_[id].clear();
                  const auto status =
                      client::Call<client::AskStatus>::decode(called.answer.status, name_of(id));
                  if (!called.status.ok() || !status || !status->ok()) return;
                  for (const client::PeerStatus& each : status->value().peers) {
                    if (each.up) up_at_[id].insert(each.id);
                  }
                });
  }
}

}  // namespace rkv::daemon
