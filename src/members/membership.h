#pragma once

#include <functional>
#include <vector>

#include "base/cluster.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/member_list.h"
#include "base/time.h"
#include "datadir/replica_data.h"
#include "peers/meetings.h"
#include "peers/member_addresses.h"
#include "peers/peers.h"

namespace rkv::members {

// The replicas to connect with: the joined members of the newest list, then the others, up to
// kReplicasMax.
std::vector<Member> replicas_to_meet(const MemberList& newest, const std::vector<Member>& others);
std::vector<ReplicaAddress> addresses_of(const std::vector<Member>& members);

// Lets the parts of a replica follow the member list: which replicas it connects with, whom it
// admits, and what it tells clients. Other replicas may tell a newer list than the one in force
// here. Then the members of both are needed: this replica may have to fetch the new list from one
// that has left. For the loop's thread.
class Membership {
 public:
  struct Environment {
    Cluster& cluster;
    datadir::ReplicaData& data;
    peers::Meetings& meetings;
    peers::Peers& peers;
    peers::MemberAddresses* addresses =
        nullptr;                   // null: this replica was alone, and has no peer port
    std::vector<Member> in_force;  // at the start
    Logger& logger;
    std::function<void()> wants_restart;  // it is not alone any more, and needs one
    std::function<void()> has_left;       // it is not a member any more
  };
  // Everything passed by reference must outlive the object.
  explicit Membership(const Environment& environment);

  // Call it after each turn.
  void follow();

 private:
  Member with_disk(Member member) const;
  std::vector<Member> to_meet() const;
  void tell_meetings();
  void change();

  const Environment environment_;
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
