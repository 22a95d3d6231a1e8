#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "base/ids.h"
#include "base/random.h"
#include "base/time.h"
#include "protocol/event.h"
#include "sim/counters.h"
#include "sim/invariants.h"
#include "sim/replica.h"
#include "sim/scheduler.h"
#include "sim/tasks.h"

namespace rkv::sim {

// Changes the members of a cluster in which each write needs all of them. Takes the steps of
// protocol/list_change.h in place of service::ListDriver and ListKeeper, which need sockets. Each
// step reaches each replica at a moment of its own. A link that is cut delays no step, so the steps
// meet more faults than those of the product.
class ListOperator {
 public:
  struct World {
    Scheduler& scheduler;
    Counters& counters;
    Invariants& invariants;
    std::vector<Replica*> replicas;  // all that ever run, in the order of their numbers
  };
  // All replicas are members at the start, but for `newcomer`; none: all. Make it before they
  // start. Everything passed by reference must outlive the object.
  ListOperator(World world, ReplicaId newcomer, std::uint64_t seed);

  // Begins to bring the new replica in, if no other change is open.
  void add_newcomer();

  // Begins to remove a member, if no other change is open and enough members remain. A lost member
  // is switched off at once, and the others try to remove it until they succeed.
  void remove(ReplicaId leaving, bool is_lost);
  // No change begins any more. One that is not decided is given up, unless a member is lost.
  void close();

  // The members of the last list that is decided. Not all of them may know it yet.
  const std::vector<ReplicaId>& members() const { return lists_.back().replicas; }
  bool is_member(ReplicaId replica) const;

 private:
  enum class Stage { kNone, kPausing, kPreparing };
  // A pause of one process. It ends by itself if the change makes no progress.
  struct Pause {
    std::uint64_t change = 0;
    Incarnation incarnation = 0;
    TimePoint until;
  };

  Replica& at(ReplicaId replica) const { return *world_.replicas[replica.value - 1]; }
  static bool can_answer(const Replica& replica);
  std::vector<ReplicaId> participants() const;
  bool is_finished() const;
  void begin_change();
  void begin_round(Stage stage);
  void ask(std::uint64_t round, ReplicaId replica);
  void answered(std::uint64_t round, bool is_done);
  bool is_paused(const Replica& replica) const;
  bool pause(Replica& replica);
  void learn_in_doubt(const protocol::Protocol& protocol);
  bool prepare(Replica& replica);
  void end_round();
  bool is_driver_there() const;
  bool has_last_state() const;
  void send_state();
  void decide();
  void abort(const char* reason);
  void adopt(Replica& replica, std::size_t list);
  void settle(Replica& replica, Replica::Membership membership);
  void when_it_runs(ReplicaId replica, Duration delay, std::function<void(Replica&)> step);
  Duration draw_delay();
  Duration draw_write_time();

  const World world_;
  const ReplicaId newcomer_;
  Random random_;
  Tasks tasks_;
  std::vector<protocol::SetMembers> lists_;  // each list that was ever in force

  Stage stage_ = Stage::kNone;
  bool is_closed_ = false;
  bool has_joined_ = false;   // the new replica
  std::uint64_t change_ = 0;  // its number
  ReplicaId joining_;
  ReplicaId leaving_;
  ReplicaId lost_;    // the same, if it is lost; else none
  ReplicaId driver_;  // the member that decides
  Incarnation driver_start_ = 0;
  TimePoint deadline_;
  std::uint64_t round_ = 0;
  std::size_t asked_ = 0;         // replicas, in the present round
  std::size_t missing_ = 0;       // of those, without an answer
  bool are_all_done_ = false;     // as far as they have answered
  bool was_each_paused_ = false;  // in the round before
  std::map<ReplicaId, Pause> pauses_;

  // The new replica gets a copy of the driver's state, of this position, while all pause.
  enum class Copying { kNone, kUnderWay, kDone };
  Copying copying_ = Copying::kNone;
  Position copied_ = 0;

  // Transactions of the lost member: those that are in doubt anywhere, and how many members have
  // voted for each, as the present round has found. One that is committed counts as if all had.
  std::set<protocol::TransactionNumber> in_doubt_;
  std::map<protocol::TransactionNumber, std::size_t> votes_;
};

}  // namespace rkv::sim
