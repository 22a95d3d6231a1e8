#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "model/cluster/member_list.h"
#include "model/kv/changes.h"
#include "sim/joins/world.h"

namespace rkv::sim::joins {

// Checks the invariants at each event that could break one. It knows what is true of the hosts, and
// uses none of the product's rules.
//
//   - Only --init founds a cluster.
//   - It founds none beside another one, unless the names have hidden the hosts of that one.
//     Late or stale names hide no founder, unless one of the two stops or an address leaves a name.
//   - An id has one disk, in all lists and all directories.
//   - A host gets a replica only if it is in --join or an admin has added it, and if it has proved
//     its name.
//   - A directory loses its row only by an admin, or to a second host of its name.
//   - All replicas of a cluster apply the same write at a position.
class Judge {
 public:
  // A round of GREET.
  struct Round {
    TimePoint began_at;
    Addresses asked;
    bool has_mark = false;
  };
  struct History {
    Round round;  // of its founder
    const Machine* founder = nullptr;
    std::map<Position, MemberList> lists;  // by slot
    Position applied = 0;                  // the highest of any replica
    std::map<ReplicaId, DiskId> disks;
    std::set<ReplicaId> dismissed;  // an admin has tried to remove or replace them
    std::map<Position, std::string> keys;
    std::set<std::string> acknowledged;
  };

  explicit Judge(World& world) : world_(world) {}

  // The machine has decided to found a cluster. Returns its id.
  ClusterId founds(const Machine& founder, const Round& round);
  // The machine has made a directory with the answer to a JOIN.
  void joined(const Machine& machine);
  void replica_starts(const Machine& machine);
  void applies(const ClusterId& cluster, Position position, const std::vector<kv::Change>& changes);
  void has_applied(const ClusterId& cluster, Position position, const MembersAt& members);
  void host_stops(const Machine& machine) { stopped_at_[&machine] = world_.now(); }
  void host_leaves_names() { left_at_ = world_.now(); }
  void admin_adds(const std::string& host) { added_.insert(host); }

  History& history(const ClusterId& cluster) { return clusters_[cluster]; }
  // The clusters of which a host has a replica.
  std::set<ClusterId> clusters_on_disks() const;
  // Whether a majority of the voters has its disks; in an unfinished change, of the old ones too.
  bool has_majority(const ClusterId& cluster) const;
  // Whether a finished change has taken the row of the machine's directory.
  bool is_removed(const Machine& machine) const;

 private:
  void check_rival(const Machine& founder, const Round& round, const Machine& rival);
  void check_disk(History& history, ReplicaId id, const DiskId& disk);
  void check_row(const Machine& machine);

  World& world_;
  std::map<ClusterId, History> clusters_;
  std::set<std::string> added_;
  std::map<const Machine*, TimePoint> stopped_at_;
  TimePoint left_at_ = kLongAgo;
};

}  // namespace rkv::sim::joins
