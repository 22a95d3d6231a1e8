#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "base/time.h"
#include "model/cluster/cluster.h"
#include "model/cluster/member_list.h"
#include "replication/admission/admission.h"
#include "server/members/changes.h"

namespace rkv::members {

// The replicas to connect with: the joined members of the newest list, then the others, up to
// kReplicasMax.
std::vector<Member> replicas_to_meet(const MemberList& newest, const std::vector<Member>& others);
std::vector<ReplicaAddress> addresses_of(const std::vector<Member>& members);

// Owns who is a member now. Only this class changes the replicas and members of the Cluster, and
// the other parts of a replica listen to it. Other replicas may tell a newer list than the one in
// force here. Then the members of both are needed: this replica may have to fetch the new list from
// one that has left. Pure.
class Membership {
 public:
  struct View {
    MembersAt newest;
    std::vector<Member> to_meet;        // with this replica
    admission::Admission::Disks disks;  // of those
    // The disks of the list in force, if that list is on disk.
    std::optional<admission::Admission::Disks> on_disk;
    bool has_just_left = false;  // this replica was in the list before, and is not in the newest
  };
  struct Environment {
    Cluster& cluster;
    const Changes& changes;
    const admission::Admission& admission;
    Logger& logger;
  };
  // `in_force` and `newest` are those of the start. Everything passed by reference must outlive the
  // object.
  Membership(const Environment& environment, std::vector<Member> in_force, MembersAt newest);

  View view() const;
  // Listeners are called in the order of these calls, after the Cluster has changed.
  using Listener = std::function<void(const View& view)>;
  void listen(Listener listener) { listeners_.push_back(std::move(listener)); }

  // Call it after each turn.
  void follow(TimePoint now);

 private:
  Member with_disk(Member member) const;
  void publish();

  const Environment environment_;
  std::vector<Listener> listeners_;
  std::vector<Member> in_force_;
  MembersAt newest_;
  // Members that have left. For a while they are still told the new list, so that they can tell it
  // to their clients.
  std::vector<Member> leaving_;
  TimePoint forget_at_ = kNever;
  bool is_member_ = true;  // this replica itself
  // The slots of the lists in the state and in the state on disk, as far as follow() has seen them.
  Position own_ = 0;
  Position on_disk_ = 0;
};

}  // namespace rkv::members
