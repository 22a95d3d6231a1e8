#include "sim/joins/judge.h"

#include <algorithm>

#include "sim/joins/machine.h"

namespace rkv::sim::joins {
namespace {

bool has_lost_row(const Judge::History& history, ReplicaId id) {
  if (history.lists.empty()) return false;
  const MemberList& newest = history.lists.rbegin()->second;
  return id <= newest.last_id && newest.find(id) == nullptr;
}

bool is_finished(const Judge::History& history) {
  return history.applied > history.lists.rbegin()->first;
}

}  // namespace

ClusterId Judge::founds(const Machine& founder, const Round& round) {
  world_.expect(round.has_mark, "only --init founds a cluster");
  for (const Machine* each : world_.machines) {
    if (each->cluster() != ClusterId()) check_rival(founder, round, *each);
  }
  world_.count(clusters_.empty()             ? "first clusters"
               : clusters_on_disks().empty() ? "clusters after a total loss"
               : world_.join.front() == World::kService
                   ? "clusters beside one that the name of all hosts has hidden"
                   : "clusters beside one that the name of a host has hidden");
  // Its text has only digits, which World::count() leaves out.
  const std::size_t number = clusters_.size() + 1;
  const ClusterId id{
      {static_cast<std::uint8_t>(number / 10), static_cast<std::uint8_t>(number % 10)}};
  clusters_[id].round = round;
  clusters_[id].founder = &founder;
  return id;
}

// `rival` has a replica, or has decided to found a cluster.
void Judge::check_rival(const Machine& founder, const Round& round, const Machine& rival) {
  const History& other = clusters_.at(rival.cluster());
  const bool is_asked =
      round.asked.contains(rival.address()) && rival.has_address_since() <= round.began_at;
  const bool has_asked = other.founder == &rival && other.round.asked.contains(founder.address()) &&
                         founder.has_address_since() <= other.round.began_at;
  world_.expect(!is_asked || rival.has_cluster_since() > round.began_at,
                "--init founds nothing beside a replica that its names lead to");
  if (other.founder != &rival) return;
  const TimePoint first = std::min(round.began_at, other.round.began_at);
  const bool may_hide = std::max(stopped_at_[&founder], stopped_at_[&rival]) > first ||
                        left_at_ + Names::kAgeMax >= first;
  world_.expect(may_hide && !(is_asked && has_asked), "two --init found one cluster at most");
}

void Judge::joined(const Machine& machine) {
  using enum members::JoinEvidence::Certificate;
  const Machine::Certificate certificate = machine.certificate();
  const bool is_stranger = machine.role() == Machine::Role::kStranger;
  world_.expect(machine.role() != Machine::Role::kGuest || added_.contains(machine.name().host),
                "a host outside of --join gets a replica only by an admin");
  world_.expect(certificate == kOfName || (certificate == kNone && !world_.needs_certificates),
                "a host proves its name by its certificate");
  world_.expect(!is_stranger || (certificate == kOfName && world_.takes_any_address),
                "a name leads to its host");
  if (machine.role() == Machine::Role::kGuest) world_.count("guests that join");
  if (is_stranger) world_.count("hosts that join by their certificate alone");
  check_row(machine);
}

void Judge::replica_starts(const Machine& machine) {
  const Directory& directory = *machine.directory();
  world_.expect(clusters_.contains(directory.cluster), "only --init founds a cluster");
  check_disk(clusters_[directory.cluster], directory.id, directory.record.disk);
}

void Judge::check_disk(History& history, ReplicaId id, const DiskId& disk) {
  world_.expect(history.disks.try_emplace(id, disk).first->second == disk, "an id has one disk");
}

void Judge::check_row(const Machine& machine) {
  const Directory& directory = *machine.directory();
  const History& history = clusters_.at(directory.cluster);
  if (!has_lost_row(history, directory.id) || history.dismissed.contains(directory.id)) return;
  const bool has_namesake = std::ranges::any_of(world_.machines, [&](const Machine* each) {
    return each != &machine && each->host() == machine.host() && each->has_ever_run();
  });
  world_.expect(has_namesake, "a directory loses its row only by an admin or to a second host");
}

void Judge::applies(const ClusterId& cluster, Position position,
                    const std::vector<kv::Change>& changes) {
  const std::string key = changes.empty() ? "" : changes.front().key;
  world_.expect(clusters_.at(cluster).keys.try_emplace(position, key).first->second == key,
                "all replicas apply the same write at a position");
}

void Judge::has_applied(const ClusterId& cluster, Position position, const MembersAt& members) {
  History& history = clusters_.at(cluster);
  history.applied = std::max(history.applied, position);
  if (members.slot == 0 || !history.lists.try_emplace(members.slot, members.list).second) return;
  for (const Member& member : members.list.members) {
    if (member.has_joined()) check_disk(history, member.address.id, member.disk);
  }
  for (const Machine* each : world_.machines) {
    if (each->directory() && each->cluster() == cluster) check_row(*each);
  }
}

std::set<ClusterId> Judge::clusters_on_disks() const {
  std::set<ClusterId> clusters;
  for (const Machine* each : world_.machines) clusters.insert(each->cluster());
  clusters.erase(ClusterId());
  return clusters;
}

bool Judge::has_majority(const ClusterId& cluster) const {
  const History& history = clusters_.at(cluster);
  const auto is_kept = [this](const Member& member) {
    return member.votes && std::ranges::any_of(world_.machines, [&](const Machine* each) {
             return each->directory() && each->directory()->record.disk == member.disk;
           });
  };
  const auto has_it = [&](const MemberList& list) {
    return static_cast<std::size_t>(std::ranges::count_if(list.members, is_kept)) * 2 >
           list.voters().size();
  };
  if (history.lists.empty()) return history.founder->cluster() == cluster;
  const MemberList& newest = history.lists.rbegin()->second;
  return has_it(newest) &&
         (is_finished(history) || newest.after == 0 || has_it(history.lists.at(newest.after)));
}

bool Judge::is_removed(const Machine& machine) const {
  if (!machine.directory() || machine.cluster() == ClusterId()) return false;
  const History& history = clusters_.at(machine.cluster());
  return has_lost_row(history, machine.directory()->id) && is_finished(history);
}

}  // namespace rkv::sim::joins
