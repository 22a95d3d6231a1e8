#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/env/log_device.h"
#include "base/ids.h"
#include "base/random.h"
#include "replication/admission/disk_record.h"
#include "replication/protocol/protocol.h"
#include "server/replica/manager.h"
#include "sim/clock.h"
#include "sim/counters.h"
#include "sim/gate.h"
#include "sim/host.h"
#include "sim/invariants.h"
#include "sim/list_process.h"
#include "sim/log_medium.h"
#include "sim/log_prober.h"
#include "sim/network.h"
#include "sim/protocol_under_test.h"
#include "sim/scheduler.h"
#include "sim/sim_store.h"
#include "sim/tasks.h"

namespace rkv::sim {

// The machine of a replica. Its disk and its clock survive crashes. Its process has the real
// replica manager and the real protocol.
class Replica final : public Host, public Endpoint, public EventHandler {
 public:
  struct Options {
    ProtocolUnderTest::Start start;     // the seeds of all starts are drawn from `seed`
    const ProtocolUnderTest& protocol;  // must outlive the object
    replica::Manager::Limits limits;
    LogKind log = LogKind::kFast;
    TimePoint clock_start;
    admission::Record record;       // of its first disk
    bool may_have_backlogs = true;  // some starts draw tiny limits for applying
  };
  // Shared by all replicas. Must outlive the object.
  struct World {
    Scheduler& scheduler;
    Network& network;
    Counters& counters;
    Invariants& invariants;
    // The whole state of some other replica, if one has a state above this position; else null.
    std::function<SharedState(Position above)> send_state;
  };
  // Called when the process has ended, and with it every client call that waited there.
  using Stopped = std::function<void(ReplicaId replica)>;

  Replica(const Options& options, const World& world, Stopped stopped);
  ~Replica();
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  ReplicaId id() const { return options_.start.self; }
  bool running() const { return manager_ != nullptr; }  // paused or not
  bool paused() const { return paused_; }
  // Its log cannot be opened any more, so it does not start again without an operator.
  bool broken() const { return broken_; }
  Incarnation incarnation() const { return incarnation_; }
  // It has lost its disk, or runs from an old copy of it, so it must never take part again.
  bool is_replaced() const { return is_replaced_; }
  // What its disk knows of the disks and starts of all replicas.
  const admission::Record& record() const { return record_; }
  // Why its process takes part in nothing; empty if it takes part. The process must run.
  const std::string& problem() const;
  // Whether its answers to clients must be right. An old copy that reaches no other replica cannot
  // know that it is one; the manual names this limit.
  bool is_judged() const { return !is_replaced_ || gate_->is_remembered(); }
  // Whether it takes calls of clients. The process must run.
  bool serves_clients() const;
  View view() const;                           // of a running protocol that has a view
  const Gate& gate() const { return *gate_; }  // while it runs
  LogMedium& log() { return *log_medium_; }
  const kv::Store& store() const { return *store_; }  // while it runs
  kv::Store& store() { return *store_; }              // while it runs
  // The position of the state that a crash would leave.
  Position saved() const { return image_.position(); }
  // The same, or before its state was lost. Its log need not have the slots up to there.
  Position saved_once() const {
    if (!is_state_known_) return 0;
    return has_lost_state() ? lost_at_ : image_.position();
  }
  bool has_lost_state() const { return lost_at_ != 0; }
  replica::Manager& manager() { return *manager_; }  // while it runs and is not paused
  const replica::Manager& manager() const { return *manager_; }

  // A copy of its state on disk, for another replica, which will need the writes after it.
  SharedState send_state();

  // Damages its log. The process must not run. False if there is nothing to damage.
  bool rot();
  // Whether its log was damaged. It may have been repaired since.
  bool is_damaged() const { return damaged_; }

  // From now on the reads of its state fail. `end` runs after `time`, and must end the process.
  void fail_reads(Duration time, std::function<void()> end);
  // Ends its process. The next one has the log, but no state.
  void lose_state(Duration restart_after);
  // Copies its disk, and keeps the copy for put_back_copy().
  void copy_disk();
  // End its process, and give it a new disk, or the copy if other replicas can tell that it is old
  // (`is_old`).
  void lose_disk(Duration restart_after);
  using IsOld = std::function<bool(const admission::Record& copy)>;
  bool put_back_copy(const IsOld& is_old, Duration restart_after);
  // From its next start on its replicas file has only these replicas.
  void set_replicas_file(std::vector<ReplicaId> replicas) { replicas_file_ = std::move(replicas); }

  // Starts the process if it does not run.
  void start();
  // Ends the process if it runs: only the data on disk remains. With a delay, the process starts
  // again.
  void crash();
  void crash(Duration restart_after);
  // While it is down, scheduled restarts do not start it.
  void keep_down(bool down) { kept_down_ = down; }
  // Pauses it for a while, as SIGSTOP or a busy machine does; its clock continues.
  void pause(Duration time);
  void resume();
  // Stops a role of its protocol for a while, by its index, if the role and the process run.
  void stop_role(std::size_t role, Duration time);
  // Proposes a member list that differs from the one it knows by one voter, or by one in the place
  // of another. Replicas without a vote go on as new ones do.
  void change_members(std::uint64_t seed);

  // Under 2pc and forward, before its first start: its processes take part in changes of members. A
  // new replica does not start before start_with(). `world` must outlive the object.
  void keep_lists(ListWorld& world, bool is_new);
  ListDisk& list_disk() { return list_disk_; }
  // Starts it with a list that a member has in force, as --join does.
  void start_with(const MembersAt& members);
  // Takes the commands of an operator. The process must run, and not be paused.
  members::Editor& editor();
  void check_addresses();
  // Whether the invariants know its state. Of a new replica they do from its vote on.
  void set_state_known(bool is_known) { is_state_known_ = is_known; }
  // Ends its process for good: it is no member any more.
  void switch_off();
  bool is_off() const { return is_off_; }
  // Sets how much too fast its clock runs from now on, in millionths.
  void set_drift(std::int64_t drift_ppm);

  bool put_off(EventHandler& handler, EventKind kind, std::uint64_t argument) override;
  void fatal(const Status& status) override;

  void peer_request(ReplicaId from, Start start, protocol::MessagePtr message,
                    Answer answer) override;
  void peer_up(ReplicaId peer) override;
  void peer_down(ReplicaId peer, const std::string& reason) override;

  void handle(EventKind kind, std::uint64_t argument) override;

 private:
  struct PutOff {
    EventHandler* handler;
    EventKind kind;
    std::uint64_t argument;
  };
  // A copy of its disk.
  struct Copy {
    std::any log;
    SharedState state;
    admission::Record record;
    Incarnation starts = 0;
    Position received = 0;
    bool is_damaged = false;
  };
  std::unique_ptr<LogMedium> make_log(std::uint64_t seed);
  void make_gate(bool has_log, std::vector<ReplicaId> replicas);
  void make_lists(std::vector<Member> in_force);
  void make_manager(std::unique_ptr<protocol::Protocol> protocol);
  replica::LeaseTimer::Memory lease_memory();
  std::uint64_t batches(bool has_log) const;
  void replace_disk(Copy copy, Duration restart_after);
  void turn();
  void open_log();
  void want_turn();
  void set_wake();
  void start_role(std::uint64_t argument);
  void look_at_view();
  void fetch_state();
  void take_state();
  void install(const SharedState& state);
  Invariants& invariants() { return is_replaced_ ? nobodys_ : world_.invariants; }
  TimePoint local_now() const { return clock_.local(world_.scheduler.now()); }

  const Options options_;
  const World world_;
  const Stopped stopped_;
  Network::Transport* transport_ = nullptr;
  Random random_;
  Clock clock_;
  std::unique_ptr<LogMedium> log_medium_;
  StateImage image_;
  std::string lease_times_;  // on disk, beside the state
  Tasks tasks_;
  admission::Record record_;
  Incarnation starts_ = 0;  // starts from the present disk
  Position received_ = 0;   // the position of the last state that came from another replica
  Position lost_at_ = 0;    // the position of a state that is lost; 0: there is one
  Incarnation incarnation_ = 0;
  std::vector<ReplicaId> replicas_file_;
  ListWorld* list_world_ = nullptr;  // null: the members do not change in this way
  ListDisk list_disk_;
  bool is_state_known_ = true;
  bool has_joined_ = true;
  bool is_off_ = false;
  std::optional<Copy> copy_;
  bool is_replaced_ = false;
  LogProber log_prober_{options_.start.self, world_.counters};
  Invariants nobodys_;  // for a disk that takes part in nothing
  bool kept_down_ = false;
  bool broken_ = false;
  bool damaged_ = false;

  SharedState arriving_;  // the state of another replica

  // The process. Destroyed in reverse order.
  std::unique_ptr<env::LogDevice> log_;
  std::unique_ptr<SimStore> store_;
  std::unique_ptr<replica::Manager> manager_;
  std::unique_ptr<Gate> gate_;
  std::unique_ptr<ListProcess> lists_;
  const protocol::Protocol* protocol_ = nullptr;
  bool turn_wanted_ = false;
  TimePoint wake_at_ = kNever;   // true time
  TimePoint busy_until_;         // the end of the last turn, in true time
  std::uint64_t led_round_ = 0;  // the last one in Counters::leaders
  bool paused_ = false;
  std::uint64_t pauses_ = 0;
  std::vector<PutOff> put_off_;
};

}  // namespace rkv::sim
