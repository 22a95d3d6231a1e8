#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "model/cluster/member_list.h"
#include "replication/protocol/list_change.h"
#include "server/members/changes.h"
#include "server/members/list_environment.h"

namespace rkv::members {

// The part of every replica in changes of the member list under replication 2pc and forward: see
// PROTOCOL.txt. Keeps the list in force, and the next one while its outcome is not known. Holds
// writes back meanwhile. For one thread.
class ListKeeper {
 public:
  explicit ListKeeper(const ListEnvironment& environment);

  // Takes a step of a change that replica `from` drives.
  //   kPause    done: nothing is under way here
  //   kPrepare  done: the next list is on disk
  //   kAbort    done: nothing is left of the change
  using Done = std::move_only_function<void(protocol::ListAnswer answer)>;
  void take(ReplicaId from, const protocol::ListRequest& request, Done done);
  // This replica drives the change, and all are paused: its own pause now lasts until kAbort or
  // adopt(), however long the others take.
  void hold(std::uint64_t change);
  // Why this replica is not paused by the change, or has something under way; empty: it is quiet.
  std::string why_not_quiet(std::uint64_t change, ReplicaId lost) const;
  // A list is decided. `done` runs when it is in force here.
  void adopt(const MembersAt& next, const protocol::Transactions& committed,
             std::function<void()> done);

  // Call it after each turn.
  void follow();

  const MembersAt& members() const { return in_force_; }  // slot 0: those of the replicas file
  std::vector<ReplicaId> voters() const;
  // The voters of a list that this replica has prepared for that driver, and whose outcome it does
  // not know. They may have that list in force.
  std::vector<ReplicaId> voters_prepared_for(ReplicaId driver) const;
  bool is_prepared() const { return record_.change != 0; }
  // The transactions of this lost member that were in doubt here, if its removal was the last one
  // of this start.
  EndedTransactions ended_of(ReplicaId lost) const;
  const protocol::Transactions& committed() const { return record_.committed; }
  // Whether all voters that are up know the list in force.
  bool is_finished() const;
  // This replica is new, and has the state of the others or not: only then may it get a vote.
  void set_has_state(bool has_state) { has_state_ = has_state; }

 private:
  struct Pause {
    std::uint64_t change = 0;  // 0: none
    ReplicaId driver;
    bool pauses = false;  // writes too
    TimePoint until;
  };

  protocol::ListAnswer pause(ReplicaId from, const protocol::ListRequest& request);
  std::string why_not_paused(ReplicaId from, const protocol::ListRequest& request) const;
  std::string why_not_prepared(const protocol::ListRequest& request) const;
  void prepare(ReplicaId from, const protocol::ListRequest& request, Done done);
  void abort(std::uint64_t change, Done done);
  void ask_driver();
  bool have_same_voters() const;
  bool is_voter(const MembersAt& members) const;
  std::string why_not_serving() const;
  void settle();

  const ListEnvironment& environment_;
  protocol::ListRecord record_;  // the newest one; it may be on its way to the disk
  MembersAt in_force_;
  bool is_adopting_ = false;
  Pause pause_;
  bool has_state_ = false;
  ReplicaId lost_;                             // of the last pause that named one
  std::vector<protocol::InDoubtAt> in_doubt_;  // of that member, then
  bool voters_agree_ = false;  // all voters have the voters in force that this replica has
  TimePoint ask_at_ = kLongAgo;
  bool is_paused_ = false;       // as the manager knows it
  std::string why_not_serving_;  // as the environment knows it
  // Callbacks hold this weakly: none runs after the object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::members
