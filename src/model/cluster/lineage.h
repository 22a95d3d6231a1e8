#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/xdr.h"
#include "model/cluster/member_list.h"

namespace rkv {

// The ids that the members of a cluster had before its restores, the oldest first.
struct FormerIds {
  static constexpr std::size_t kCountMax = 64;

  std::vector<ClusterId> ids;

  bool contains(const ClusterId& id) const;
  // A full list drops its second id. The first one may still stand in --cluster-id.
  void add(const ClusterId& id);
  // Adds the ids of another member, as far as there is room. Returns whether one was new.
  bool merge(const FormerIds& other);
  static void fields(auto& io, auto& it) { io(xdr::list(it.ids, kCountMax)); }
};

// What tells the cluster of a replica from all others; kv_lineage in kv.x. The id alone does not:
// a restore changes it, and --cluster-id can give it to a second cluster.
struct Lineage {
  using Disks = std::map<ReplicaId, DiskId>;

  ClusterId cluster;
  FormerIds former = {};
  MembersAt members = {};    // the newest list, or the replicas file; an unknown disk is all 0
  bool serves = false;       // the replica takes the calls of clients
  bool lacks_state = false;  // it waits for the state of another one

  Disks disks() const;
  // Whether a member has another disk in `others`. Within one cluster, a number keeps its disk.
  bool contradicts(const Disks& others) const;
  // Whether this cluster was restored from the one with that id and those disks.
  bool succeeds(const ClusterId& id, const Disks& others) const;
  static void fields(auto& io, auto& it) {
    io(it.cluster, it.former, it.members, it.serves, it.lacks_state);
  }
};

// What a replica knows of itself when it comes back to its peers.
struct Returner {
  ClusterId cluster;
  ReplicaId id;
  Lineage::Disks disks;
  Position members_slot = 0;
  bool holds = false;  // for a restore
};

// Why the replica must never serve again, if a peer has this lineage; else empty. A member that
// holds is left to finish its restore. The line has the remedy, if there is need for one.
std::string why_left_behind(const Returner& replica, const Lineage& of_peer);

}  // namespace rkv
