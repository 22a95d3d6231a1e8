#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "model/cluster/member_list.h"
#include "replication/protocol/list_change.h"
#include "server/members/change_sender.h"
#include "server/members/changes.h"
#include "server/members/list_environment.h"
#include "server/members/list_keeper.h"

namespace rkv::members {

// Drives changes of the member list under replication 2pc and forward, one at a time: see
// PROTOCOL.txt. Gives new replicas their votes, too. For one thread.
class ListDriver {
 public:
  // `has_vote` is called when a new replica has its vote, and so the whole state. Everything passed
  // by reference must outlive the object.
  ListDriver(const ListEnvironment& environment, ListKeeper& keeper, ChangeSender& changes,
             std::function<void(ReplicaId replica)> has_vote);
  ~ListDriver();
  ListDriver(const ListDriver&) = delete;
  ListDriver& operator=(const ListDriver&) = delete;

  struct Change {
    MemberList next;
    ReplicaId lost;    // a member that never comes back
    ReplicaId absent;  // a member that is off, and whose address changes
  };
  // On success the next list is decided, and in force here. kUnavailable: nothing happened. A vote
  // for a new replica that is still being prepared gives way to the change.
  using Done = Changes::Done;
  void begin(Change change, Done done);

  // Takes a step of a change: hands it to the keeper, unless it is for the driver.
  //   kAsk    done: this replica has not decided the change, and never will
  //   kState  done: this state can be fetched, and its changes are noted.
  //           If the request wants a pause: all members pause, so
  //           that the state at the position of the answer is the last one. The new replica gets
  //           its vote when it has that state, and says so
  void take(ReplicaId from, const protocol::ListRequest& request, ListKeeper::Done done);

  // Call it after each turn.
  void follow();

 private:
  enum class Stage { kNone, kPausing, kPreparing, kDeciding };

  protocol::ListAnswer wants_state(ReplicaId from, const protocol::ListRequest& request);
  void begin_vote(ReplicaId replica);
  void start(Change change, Done done);
  void vote_failed(ReplicaId replica, const Status& status);
  std::string why_incomplete() const;
  std::vector<ReplicaId> participants() const;
  void begin_round(protocol::ListStep step);
  void answered(std::uint64_t round, ReplicaId from, env::Called<protocol::ListAnswer> called);
  void end_round();
  void end_pausing_round();
  std::string why_undecidable() const;
  bool learn_in_doubt();
  bool is_state_final() const;
  void decide_in_doubt();
  void decide();
  void end(const Status& status);
  void wait_and_pause(Duration pause);

  const ListEnvironment& environment_;
  ListKeeper& keeper_;
  ChangeSender& changes_;
  const std::function<void(ReplicaId replica)> has_vote_;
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
  // After a failed vote, writes go on for a while that doubles.
  std::string why_no_vote_;
  Duration vote_pause_;
  TimePoint next_vote_at_ = kLongAgo;

  // The present round: the same step at all participants.
  std::uint64_t round_ = 0;
  std::size_t missing_ = 0;  // answers
  std::map<ReplicaId, protocol::ListAnswer> answers_;
  Status failure_;                // the first one
  protocol::Transactions asked_;  // transactions of the lost member that are in doubt somewhere
  protocol::Transactions committed_;
  EndedTransactions ended_;
  env::Timers::Id timer_ = 0;
  // Callbacks hold this weakly: none runs after the object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::members
