#include "client/core/witness.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace rkv::client {

// An rkvd in front of Redis has no data, so its cluster binds nobody.
Witness Witness::of(const ReplicaStatus& status) {
  const std::size_t members = status.peers.size() + 1;
  const auto up = static_cast<std::size_t>(std::ranges::count(status.peers, true, &PeerStatus::up));
  return {.server = status.server,
          .cluster = status.replication.starts_with("redis") ? ClusterId() : status.cluster,
          .replica = status.replica,
          .members = members,
          .serves = status.lineage ? status.lineage->serves : status.problem.empty(),
          .has_quorum = status.leader != ReplicaId() || 2 * (up + 1) > members,
          .applied = status.applied,
          .problem = status.problem,
          .lineage = status.lineage};
}

std::vector<Server> Witness::member_servers() const {
  return lineage ? servers_of(lineage->members.list.addresses()) : std::vector<Server>();
}

bool Witness::succeeds(const Witness& other) const {
  return lineage && lineage->succeeds(other.cluster, other.lineage.value_or(Lineage()).disks());
}

bool Witness::continues(const Witness& other) const {
  return cluster == other.cluster && lineage && other.lineage &&
         lineage->members.slot > other.lineage->members.slot &&
         !lineage->contradicts(other.lineage->disks());
}

// The names count only if the client knows this server by the name that the cluster has for it.
bool Witness::accounts_for(const std::vector<Server>& given) const {
  if (given.size() == 1) return true;
  if (members < given.size() || is_odd()) return false;
  const std::vector<Server> listed = member_servers();
  const auto is_listed = [&listed](const std::string& name) {
    return std::ranges::contains(listed, name, &Server::name);
  };
  return !is_listed(server) || std::ranges::all_of(given, is_listed, &Server::name);
}

bool are_of_one_cluster(const Witness& one, const Witness& other) {
  if (one.cluster != other.cluster) return false;
  if (!one.lineage || !other.lineage) return true;
  if (one.lineage->contradicts(other.lineage->disks())) return false;
  const MembersAt& first = one.lineage->members;
  const MembersAt& second = other.lineage->members;
  const auto is_shared = [&](const Member& it) {
    return second.list.find(it.address.id) != nullptr;
  };
  if (std::ranges::any_of(first.list.members, is_shared)) return true;
  return first.slot != second.slot && !(first.slot < second.slot ? one : other).works();
}

const Witness* successor_of(const Witness& witness, const Witnesses& all) {
  const auto found = std::ranges::find_if(
      all, [&witness](const Witness& each) { return each.works() && each.succeeds(witness); });
  return found == all.end() ? nullptr : &*found;
}

const Witness* rival_of(const Witness& candidate, const Witness& meant, const Witnesses& all) {
  const bool is_new = meant.cluster == ClusterId();
  const Witness* rival = nullptr;
  bool is_served = candidate.serves;
  for (const Witness& each : all) {
    if (!each.serves || each.cluster == ClusterId() || successor_of(each, all) != nullptr) continue;
    if (are_of_one_cluster(each, candidate)) {
      is_served = true;
    } else if ((is_new || are_of_one_cluster(each, meant)) &&
               (each.has_quorum || each.members > candidate.members)) {
      rival = &each;
    }
  }
  return is_new && !is_served ? nullptr : rival;
}

bool outweighs(const Witness& late, const Witness& chosen) {
  if (!late.serves || late.cluster == ClusterId()) return false;
  if (are_of_one_cluster(late, chosen) || chosen.succeeds(late)) return false;
  if (late.has_quorum && late.members >= chosen.members) return true;
  return late.applied > chosen.applied && (late.has_quorum || late.members > chosen.members);
}

// A cluster may have other names for the same addresses, so its answers there count too.
bool may_replace(const Witness& candidate, const Witnesses& all,
                 const std::vector<Server>& old_members, Position seen) {
  std::set<ReplicaId> answering = {candidate.replica};
  Position applied = candidate.applied;
  for (const Witness& each : all) {
    if (!are_of_one_cluster(each, candidate)) continue;
    answering.insert(each.replica);
    applied = std::max(applied, each.applied);
  }
  std::vector<Server> kept = candidate.member_servers();
  std::erase_if(kept,
                [&](const Server& each) { return !std::ranges::contains(old_members, each); });
  return applied > seen || 2 * std::max(kept.size(), answering.size()) > old_members.size();
}

std::string two_clusters_text(const Witness& one, const Witness& other) {
  return fmt::format(
      "two clusters answer: {} is of cluster {}, and {} of {}; stop the wrong server, or leave it "
      "out",
      one.server, one.cluster.to_string(), other.server,
      one.cluster == other.cluster ? "another one with the same id"
                                   : "cluster " + other.cluster.to_string());
}

}  // namespace rkv::client
