#pragma once

#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "model/cluster/cluster.h"
#include "replication/protocol/list_change.h"
#include "server/members/editor.h"
#include "server/members/list_changes.h"
#include "server/members/membership.h"
#include "server/replica/manager.h"
#include "sim/gate.h"
#include "sim/list_calls.h"
#include "sim/network.h"
#include "sim/scheduler.h"
#include "sim/sim_states.h"
#include "sim/sim_timers.h"

namespace rkv::sim {

// The address that a replica has in the replicas file.
inline ReplicaAddress first_address_of(ReplicaId id) {
  return {id, "host" + std::to_string(id.value)};
}

// What the disk of a replica has of the members, under 2pc and forward.
struct ListDisk {
  protocol::ListRecord record;
  protocol::StateOrigin origin;
  SharedState received;     // a state that the next start takes
  std::string removal;      // as a peer has told it
  bool is_damaged = false;  // SimStates

  // The members with which the replica starts. `file`: its replicas file.
  std::vector<Member> in_force(ReplicaId self, const std::vector<ReplicaId>& file,
                               const admission::Record& disks) const;
};

// What the list processes of a run share. It must outlive them.
struct ListWorld {
  StateCopies copies;
  std::function<bool(const ReplicaAddress& address)>
      is_at;  // that replica listens there if it runs
  std::function<bool(const ReplicaAddress& address)> answers_at;
  // A replica has written a record to its disk.
  std::function<void(ReplicaId replica, const protocol::ListRecord& record)> written;
};

// The product's code for changes of members under 2pc and forward, in one process of a replica. It
// is connected as rkvd connects it.
class ListProcess {
 public:
  struct Environment {
    ReplicaId self;
    std::vector<Member> in_force;
    ListDisk& disk;
    const StateImage& image;
    replica::Manager& manager;
    const kv::Store& store;
    Gate& gate;
    Network& network;
    Network::Transport& transport;
    Tasks& tasks;
    Scheduler& scheduler;
    Random& random;
    ListWorld& world;
    std::function<TimePoint()> now;
    std::function<void()> want_turn;
    std::function<void()> restart;  // must not end the process within the call
  };
  explicit ListProcess(const Environment& environment);

  members::Editor& editor() { return editor_; }
  members::ListChanges& changes() { return changes_; }
  // Why it serves no clients; empty: it does.
  const std::string& refusal() const { return refusal_; }
  // Whether the list says that this replica was a member once, and it is not met any more.
  bool was_removed(ReplicaId replica) const;
  // Call it after each turn.
  void after_turn();
  // Call it when a replica has moved to another host.
  void check_addresses();

 private:
  class TraceLogger final : public Logger {
   public:
    TraceLogger(const Scheduler& scheduler, ReplicaId self)
        : Logger(LogLevel::kInfo), scheduler_(scheduler), self_(self) {}
    void write(LogLevel /*level*/, std::string_view line) override {
      scheduler_.trace("replica {}: {}", self_.value, line);
    }

   private:
    const Scheduler& scheduler_;
    const ReplicaId self_;
  };

  members::ListEnvironment make_environment();
  void write(std::function<void()> durable);
  void keep_turning();

  const Environment environment_;
  TraceLogger logger_;
  Cluster cluster_;
  SimTimers timers_;
  ListCalls calls_;
  SimStates states_;
  std::string refusal_;
  std::deque<std::function<void()>> writes_;  // that are not on disk yet
  members::ListChanges changes_;
  members::Membership membership_;
  members::Editor editor_;
};

// The replicas that a process with this disk and these members meets at its start.
Cluster cluster_at_start(ReplicaId self, const ListDisk& disk, const std::vector<Member>& in_force);

}  // namespace rkv::sim
