#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/cluster.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/member_list.h"
#include "base/status.h"
#include "base/time.h"
#include "base/unique_function.h"
#include "kv/store.h"
#include "members/changes.h"
#include "members/list_keeper.h"
#include "net/event_loop.h"
#include "peers/peers.h"
#include "protocol/list_change.h"
#include "replica/manager.h"

namespace rkv::members {

// Drives changes of the member list under replication 2pc and forward, one at a time: see
// list_change.h. Gives new replicas their votes, too. For the loop's thread.
class ListDriver {
 public:
  struct Environment {
    const Cluster& cluster;
    const kv::Store& store;
    replica::Manager& manager;
    ListKeeper& keeper;
    peers::Peers& peers;
    net::EventLoop& loop;
    Logger& logger;
    std::function<std::uint64_t()> draw;  // a random number
    // This new replica has its vote, and so the whole state.
    std::function<void(ReplicaId replica)> has_vote;
  };
  // Everything passed by reference must outlive the object.
  explicit ListDriver(Environment environment);
  ~ListDriver();
  ListDriver(const ListDriver&) = delete;
  ListDriver& operator=(const ListDriver&) = delete;

  struct Change {
    MemberList next;
    ReplicaId lost;    // a member that never comes back
    ReplicaId absent;  // a member that is off, and whose address changes
  };
  // On success the next list is decided, and in force here. kUnavailable: nothing happened.
  using Done = Changes::Done;
  void begin(Change change, Done done);

  // Takes a step of a change: hands it to the keeper, unless it is for the driver.
  //   kAsk    done: this replica has not decided the change, and never will
  //   kState  done: this state can be fetched. If the request wants a pause: all members pause, so
  //           that the state at the position of the answer is the last one. The new replica gets
  //           its vote when it has that state, and says so
  void take(ReplicaId from, const protocol::ListRequest& request, ListKeeper::Done done);

 private:
  enum class Stage { kNone, kPausing, kPreparing, kDeciding };

  protocol::ListAnswer wants_state(ReplicaId from, const protocol::ListRequest& request);
  void begin_vote(ReplicaId replica);
  std::string why_incomplete() const;
  std::vector<ReplicaId> participants() const;
  void begin_round(protocol::ListStep step);
  void answered(std::uint64_t round, ReplicaId from, Result<protocol::ListAnswer> answer);
  void end_round();
  void end_pausing_round();
  std::string why_undecidable() const;
  bool learn_in_doubt();
  bool is_state_final() const;
  void decide_in_doubt();
  void decide();
  void end(const Status& status);
  void wait_and_pause(Duration pause);

  const Environment environment_;
  Stage stage_ = Stage::kNone;
  std::uint64_t change_ = 0;  // its number
  Change wanted_;
  MembersAt next_;
  Done done_;
  bool pauses_ = false;  // the voters change
  TimePoint deadline_;
  std::size_t paused_rounds_ = 0;  // in which all were paused

  ReplicaId newcomer_;      // gets its vote by this change; none: it is another one
  bool is_final_ = false;   // the new replica knows the position of the last state
  bool has_state_ = false;  // it has that state
  Position state_at_ = 0;   // the position of the state that it has
  TimePoint newcomer_heard_at_;

  // The present round: the same step at all participants.
  std::uint64_t round_ = 0;
  std::size_t missing_ = 0;  // answers
  std::map<ReplicaId, protocol::ListAnswer> answers_;
  Status failure_;                // the first one
  protocol::Transactions asked_;  // transactions of the lost member that are in doubt somewhere
  protocol::Transactions committed_;
  EndedTransactions ended_;
  net::EventLoop::TimerId timer_ = 0;
  // Callbacks hold this weakly: none runs after the object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::members
