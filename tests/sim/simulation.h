#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/thresholds.h"
#include "base/time.h"
#include "replication/admission/disk_record.h"
#include "sim/clients.h"
#include "sim/counters.h"
#include "sim/history_readers.h"
#include "sim/invariants.h"
#include "sim/invariants_state.h"
#include "sim/large_writer.h"
#include "sim/lease_holders.h"
#include "sim/member_operator.h"
#include "sim/network.h"
#include "sim/progress.h"
#include "sim/protocol_under_test.h"
#include "sim/replica.h"
#include "sim/replica_caller.h"
#include "sim/schedule.h"
#include "sim/scheduler.h"
#include "sim/violation.h"

namespace rkv::sim {

// Options of a simulation. Equal options and schedules give equal runs.
struct Options {
  std::uint64_t seed = 1;
  std::uint64_t steps_max = 0;  // ends the run after this many events, even without a violation; 0:
                                // no limit
  ProtocolUnderTest protocol;
  LogKind log = LogKind::kFast;
  ScheduleOptions schedule;
  std::size_t value_size = 0;  // smallest size of the values of plain puts
  bool transcript = false;     // prints a line on stdout for every important event
};

// The outcome of a run.
struct Outcome {
  bool ok = true;
  std::string invariant;   // the violated invariant
  std::string what;        // what happened instead
  std::uint64_t step = 0;  // number of the event after which the violation was found
  TimePoint at;
  std::uint64_t events = 0;
  std::uint64_t trace_hash = 0;
  Duration simulated;
  Counters counters;
};

// A cluster with its network and its clients. A run has three phases. First the schedule is
// executed, with all its faults, and the changes of members that it has begun must end. Then as
// many replicas are healed as the protocol needs, while the others are dead or cut off, and every
// operation must end. Finally all are healed, and every replica must reach the same state. If too
// many disks are lost for that, only the first phase is checked. Some runs go on to see that
// leases end although the lead moves or all replicas restart, again and again.
//
// Each seed has a terrain, and a third of them a slow one. progress.h checks how soon the healed
// replicas serve, and puts the healthy cluster to one more trial.
//
// Half of the seeds have small thresholds. Reads of the state can fail, and lagging replicas catch
// up from old logs. Under paxos, the lines "history" and "leases" of the summary count the checks
// of history_readers.h and lease_holders.h.
class Simulation final : public EventHandler {
 public:
  Simulation(const Options& options, Schedule schedule);
  ~Simulation();
  Simulation(const Simulation&) = delete;
  Simulation& operator=(const Simulation&) = delete;

  // May be called only once.
  Outcome run();

  void handle(EventKind kind, std::uint64_t argument) override;

 private:
  enum class Phase {
    kSafety,
    kMembers,
    kLiveness,
    kConvergence,
    kHealth,
    kTrial,
    kLastGrant,
    kLastExpiry,
    kFullLeader,
    kNeed,
    kRefusals,
    kEnd
  };

  bool is(Replication replication) const { return options_.protocol.replication == replication; }
  class Watcher;

  Facts facts() const;
  std::size_t founders() const;
  std::vector<admission::Record> make_records();
  void add_replicas(bool has_defaults);
  std::vector<Replica*> all_replicas() const;
  void set_terrain(const Terrain& terrain);
  Duration slowness() const;
  void add_progress();
  void add_clients();
  void add_readers_and_holders();
  void add_operator();
  States& states();
  void apply(const Step& step);
  void apply_to_network(const Step& step);
  void apply_to_replica(Replica& replica, const Step& step);
  void crash_and_rot(Replica& replica, Duration restart_after);
  void fail_reads(Replica& replica, Duration restart_after);
  void lose_state(Replica& replica, Duration restart_after);
  void lose_disk(Replica& replica, Duration restart_after);
  void put_back_copy(Replica& replica, Duration restart_after);
  void change_replicas_file(std::size_t index, std::size_t missing);
  void next_phase();
  void calm_down();
  void end_faults();
  void begin_phase(Phase phase, Duration time);
  Duration rest_of_faults() const;
  void begin_liveness();
  void begin_convergence();
  bool have_members_changed() const;
  bool are_all_whole() const;
  void end_trial();
  bool begin_last_lease();
  void check_last_lease();
  void disturb_lease_times();
  void begin_last_faults();
  bool begin_full_leader();
  void end_full_leader();
  bool begin_need();
  void begin_operations();
  void check_progress();
  void check_operations(std::string_view invariant, Phase next);
  void check_convergence();
  void check_health();
  bool converged();
  void check_equal_states();
  void check_sessions();
  void check_remembered();
  bool can_go_on() const;
  bool is_founded() const;
  bool has_left(const Replica& replica) const;
  bool takes_part(const Replica& replica) const;
  std::size_t needed() const;
  void check_refusals();
  std::string describe_unrefused() const;
  std::string describe_positions() const;
  std::string describe_lacks() const;
  SharedState send_state(Position above);
  void check_recording();
  Outcome outcome();

  const ScaledThresholds thresholds_;  // first: the parts read them when they are made
  const Options options_;
  const Schedule schedule_;
  std::uint64_t events_left_;
  Random random_;
  const replica::Manager::Limits limits_;  // the same for all replicas
  // If not 0, as in some runs, so few that a replica can fall behind every log.
  const std::uint64_t kept_slots_;
  Scheduler scheduler_;
  Counters counters_;
  Violation violation_;
  const std::unique_ptr<Invariants> invariants_;
  const std::unique_ptr<Watcher> watcher_;
  std::unique_ptr<Network> network_;
  std::vector<std::unique_ptr<Replica>> replicas_;
  std::unique_ptr<Clients> clients_;
  std::unique_ptr<MemberOperator> operator_;  // under 2pc and forward, if the members change
  // Under paxos, in runs with faults and transactions. Only some of those have holders.
  std::unique_ptr<ReplicaCaller> caller_;
  std::unique_ptr<HistoryReaders> readers_;
  std::unique_ptr<LeaseHolders> holders_;
  std::unique_ptr<LargeWriter> large_writer_;  // null in most runs
  std::size_t long_bytes_ = 0;                 // of its long values together
  std::unique_ptr<Progress> progress_;
  bool restarts_all_ = false;  // in Phase::kLastExpiry; otherwise the lead moves
  TimePoint next_disturbance_;
  Network::Weather weather_;
  std::size_t next_step_ = 0;
  std::optional<std::size_t> wrong_file_;  // the replica that has a wrong replicas file
  Phase phase_ = Phase::kSafety;
  Duration phase_time_;
  TimePoint phase_end_;
};

// Runs the schedule of the options' seed.
Outcome run_seed(const Options& options);

}  // namespace rkv::sim
