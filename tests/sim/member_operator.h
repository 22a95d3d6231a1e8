#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/random.h"
#include "model/cluster/member_list.h"
#include "server/members/editor.h"
#include "sim/counters.h"
#include "sim/invariants.h"
#include "sim/list_process.h"
#include "sim/network.h"
#include "sim/replica.h"
#include "sim/schedule.h"
#include "sim/scheduler.h"
#include "sim/tasks.h"
#include "sim/violation.h"

namespace rkv::sim {

// A person who changes the members of a cluster under 2pc or forward, with the commands of the
// product. The person has goals, and repeats the commands for them at any replica until they are
// reached. So commands come twice, at once, in the middle of other changes, and at replicas that
// crash. Some commands have a wrong id or address. The person keeps one rule of the manual: only a
// replica that is off is called lost, and only one at a time.
class MemberOperator {
 public:
  struct World {
    Scheduler& scheduler;
    Network& network;
    Counters& counters;
    Invariants& invariants;
    Violation& violation;
    std::vector<Replica*> replicas;  // all that ever run, in the order of their numbers
  };
  // With `has_newcomer`, the last replica is no member at the start. Make the object before they
  // start. Everything passed by reference must outlive it.
  MemberOperator(World world, bool has_newcomer, std::uint64_t seed);

  // Takes up a goal about this replica, if the cluster can still reach all goals then.
  void begin(MemberChange change, ReplicaId replica);
  // No goal is added any more.
  void close() {
    trap_.reset();
    is_closed_ = true;
  }
  // The goals that are not reached, or not known to all members; empty: there are none.
  std::string open_goals() const;

  // The voters of the last list that is decided. Not all of them may know it yet.
  const std::vector<ReplicaId>& members() const { return voters_; }
  bool is_member(ReplicaId replica) const;

 private:
  // A member gets another address, or is given a wrong one and gets its own back.
  struct Move {
    ReplicaId replica;
    std::optional<ReplicaAddress> target;  // while the replica is off for it
    TimePoint give_up_at;
  };

  Replica& at(ReplicaId replica) const { return *world_.replicas[replica.value - 1]; }
  bool is_listed(ReplicaId replica) const;
  bool do_all_know() const;
  bool may_leave(ReplicaId replica) const;
  Replica* choose_server();
  void command(members::Edit::Kind kind, ReplicaId id, const ReplicaAddress& address = {});
  void make_mistake(ReplicaId replica);
  void lose(ReplicaId replica, TimePoint latest);
  void switch_off(ReplicaId replica);
  void begin_move(ReplicaId replica);

  void work();
  void work_on_newcomer();
  void work_on_move();
  void work_on_leavers();
  void decided(ReplicaId driver, const protocol::ListRecord& record);
  void check_left(ReplicaId replica);
  void spring_trap(ReplicaId driver, bool has_joined, bool is_lost_removed);

  const World world_;
  const ReplicaId newcomer_;
  Random random_;
  Tasks tasks_;
  ListWorld lists_;
  std::map<ReplicaId, ReplicaAddress> hosts_;  // where each replica really is
  std::uint32_t hosts_made_ = 0;

  MembersAt latest_;  // the last list that is decided
  std::vector<ReplicaId> voters_;

  bool is_closed_ = false;
  bool wants_newcomer_ = false;
  bool has_newcomer_started_ = false;
  std::set<ReplicaId> leaving_;  // or gone
  ReplicaId lost_;               // until all members know that it is removed
  TimePoint lost_since_ = kNever;
  std::optional<Move> move_;
  std::map<ReplicaId, std::pair<Incarnation, std::size_t>>
      open_moves_;  // commands, by their server
  std::optional<MemberChange> trap_;
};

}  // namespace rkv::sim
