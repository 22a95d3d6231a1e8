#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/cluster.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/member_list.h"
#include "base/status.h"
#include "base/time.h"
#include "base/unique_function.h"
#include "net/event_loop.h"
#include "peers/meetings.h"
#include "peers/peers.h"
#include "protocol/list_change.h"
#include "replica/manager.h"

namespace rkv::members {

// The part of every replica in changes of the member list under replication 2pc and forward: see
// list_change.h. Keeps the list in force, and the next one while its outcome is not known. Holds
// writes back meanwhile. For the loop's thread.
class ListKeeper {
 public:
  struct Environment {
    const Cluster& cluster;
    replica::Manager& manager;
    const peers::Meetings& meetings;
    peers::Peers& peers;
    net::EventLoop& loop;
    Logger& logger;
    protocol::ListRecord record;  // as on disk
    // Makes a record durable, and then calls `done` on the loop's thread, in order. The rest of the
    // replica then follows the list in force.
    std::function<void(const protocol::ListRecord& record, std::function<void()> done)> save;
  };
  // Everything passed by reference must outlive the object.
  explicit ListKeeper(Environment environment);

  // Takes a step of a change that replica `from` drives.
  //   kPause    done: nothing is under way here
  //   kPrepare  done: the next list is on disk
  //   kAbort    done: nothing is left of the change
  using Done = UniqueFunction<void(protocol::ListAnswer answer)>;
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
  std::string why_silent() const;
  void settle();

  const Environment environment_;
  protocol::ListRecord record_;  // the newest one; it may be on its way to the disk
  MembersAt in_force_;
  bool is_adopting_ = false;
  Pause pause_;
  bool has_state_ = false;
  bool voters_agree_ = false;  // all voters have the voters in force that this replica has
  TimePoint ask_at_ = kLongAgo;
  bool is_paused_ = false;  // as the manager knows it
  std::string silence_;     // why clients are refused, as the peers know it
  // Callbacks hold this weakly: none runs after the object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::members
