#include "sim/simulation.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/check.h"
#include "base/limits.h"
#include "sim/draw.h"
#include "sim/invariants_paxos.h"
#include "sim/linearizability/checker.h"
#include "sim/linearizability/sequential.h"

namespace rkv::sim {
namespace {

// More events than a minute of any cluster has, unless its replicas are in an endless loop.
constexpr std::uint64_t kEventsMax = 3'000'000;

constexpr double of_thousand(std::uint32_t number) { return static_cast<double>(number) / 1000; }

Network::Options draw_network(Random& random) {
  Network::Options options;
  options.call_timeout = draw_between(random, milliseconds(500), seconds(10));
  // In half of the runs replicas reconnect at once, within a lease.
  if (draw_chance(random, 0.5)) options.connect_max = milliseconds(5);
  return options;
}

// Under 2pc a vote must come within its timeout. The segmented log has small segments here, and
// needs several syncs to begin one.
Terrain::Limits terrain_limits(const Options& options) {
  if (options.protocol.replication != Replication::kPaxos || options.log == LogKind::kDisk)
    return {milliseconds(100), 0};
  return {seconds(1), kValueSizeMax};
}

Terrain draw_terrain(const Options& options) {
  Random random(options.seed ^ 0x7E44A1);
  const bool is_slow = options.schedule.faults && random.below(3) == 0;
  return is_slow ? Terrain::draw_slow(random, terrain_limits(options)) : Terrain::draw_fast(random);
}

// In most runs so small that many epochs pass and tables get full. In runs with plain puts, gets
// and dels only, the default limits.
// The simulated states have a few KiB, so half of the runs have thresholds of that size.
std::size_t draw_divisor(std::uint64_t seed) {
  Random random(seed ^ 0xD1715'0A);
  return draw_chance(random, 0.5) ? 1 : std::size_t{1} << draw_between(random, 8, 14);
}

replica::Manager::Limits draw_limits(Random& random) {
  replica::Manager::Limits limits;
  limits.listings.positions_max = draw_between(random, 1, 8);
  limits.listings.idle_max = draw_between(random, milliseconds(50), seconds(10));
  limits.listings.repeat_max = draw_between(random, milliseconds(1), seconds(1));
  limits.catch_up_max = draw_between(random, milliseconds(10), seconds(2));
  if (draw_chance(random, 0.8)) {
    limits.epoch_age_max = draw_between(random, milliseconds(1), seconds(10));
  }
  if (draw_chance(random, 0.4)) return limits;
  // A small table stays full until its epoch has lasted a tenth of this.
  limits.epoch_age_max = std::min<Duration>(limits.epoch_age_max, seconds(10));
  limits.sessions.sessions_max = draw_between(random, 4, 40);
  limits.sessions.replies_per_client_max = draw_between(random, 1, 8);
  limits.sessions.replies_max =
      limits.sessions.replies_per_client_max + draw_between(random, 1, 40);
  if (draw_chance(random, 0.3)) limits.sessions.result_bytes_max = draw_between(random, 200, 4000);
  return limits;
}

// Often so little that watchers fall behind it, and sometimes none.
std::size_t draw_history_bytes(Random& random) {
  const double which = draw_unit(random);
  if (which < 0.03) return 0;
  if (which < 0.15) return draw_between(random, 1, 1000);
  return which < 0.6 ? draw_between(random, 1000, 30'000) : replica::Limits().history_bytes_max;
}

}  // namespace

// Sees messages of replicas that have their own disks; those of other replicas must not matter.
class Simulation::Watcher final : public MessageWatcher {
 public:
  explicit Watcher(const Simulation& simulation) : simulation_(simulation) {}

  void sending(ReplicaId from, ReplicaId to, const protocol::Message& message) override {
    if (sees(from, message)) simulation_.invariants_->sending(from, to, message);
  }
  void answering(ReplicaId from, ReplicaId to, const protocol::Message& request,
                 const protocol::Message& answer) override {
    if (sees(from, answer)) simulation_.invariants_->answering(from, to, request, answer);
  }

 private:
  bool sees(ReplicaId from, const protocol::Message& message) const {
    return message.tag() < kMeetingTag && !simulation_.replicas_[from.value - 1]->is_replaced();
  }

  const Simulation& simulation_;
};

Simulation::Simulation(const Options& options, Schedule schedule)
    : thresholds_(draw_divisor(options.seed)),
      options_(options),
      schedule_(std::move(schedule)),
      events_left_(kEventsMax *
                   static_cast<std::uint64_t>(1 + options.schedule.length.ms() / 60'000)),
      random_(options.seed ^ 0x5EED'0F'A'C1057E55),
      limits_(options.schedule.has_transactions ? draw_limits(random_)
                                                : replica::Manager::Limits{}),
      kept_slots_(draw_chance(random_, 0.25) ? draw_between(random_, 20, 2000) : 0),
      invariants_(make_invariants(options.protocol.replication, options.schedule.replicas, facts(),
                                  violation_)),
      watcher_(std::make_unique<Watcher>(*this)) {
  scheduler_.set_transcript(options_.transcript);
  network_ = std::make_unique<Network>(scheduler_, random_.next(), counters_, watcher_.get(),
                                       draw_network(random_));
  const Terrain terrain = draw_terrain(options_);
  scheduler_.trace("the terrain has {}", terrain.to_string());
  counters_.slow_terrains = terrain.is_slow ? 1 : 0;
  if (terrain.is_slow) network_->set_call_timeout(peers::kCallStallMax);
  add_replicas(terrain.is_slow);
  set_terrain(terrain);
  add_progress();
  add_clients();
  if (!is(Replication::kPaxos) && have_members_changed()) add_operator();
  if (is(Replication::kPaxos) && options_.schedule.faults && options_.schedule.has_transactions) {
    add_readers_and_holders();
  }
}

std::vector<Replica*> Simulation::all_replicas() const {
  std::vector<Replica*> replicas;
  replicas.reserve(replicas_.size());
  for (const auto& replica : replicas_) replicas.push_back(replica.get());
  return replicas;
}

void Simulation::set_terrain(const Terrain& terrain) {
  network_->set_terrain(terrain);
  for (std::size_t i = 0; i < replicas_.size(); ++i)
    replicas_[i]->log().set_least_sync_time(terrain.syncs[i]);
}

// The time that the terrain adds to a call.
Duration Simulation::slowness() const { return network_->terrain().time_for(4, 4, 0); }

void Simulation::add_progress() {
  const auto abandon_lease = [this] {
    if (holders_ != nullptr) holders_->abandon_one(seconds(3), [] {});
  };
  progress_ = std::make_unique<Progress>(
      Progress::World{
          scheduler_, counters_, violation_, all_replicas(), options_.protocol.replication,
          network_->terrain(), terrain_limits(options_),
          [this](const Terrain& terrain) { set_terrain(terrain); }, abandon_lease,
          [this] { return holders_ != nullptr && !states().leases().present().empty(); }},
      options_.seed ^ 0x9406'4E55);
}

States& Simulation::states() { return static_cast<PaxosInvariants&>(*invariants_).states; }

// The model of the sessions does not count the bytes of refusals, which holders often get.
void Simulation::add_readers_and_holders() {
  caller_ = std::make_unique<ReplicaCaller>(scheduler_, all_replicas(), random_.next(), slowness());
  readers_ =
      std::make_unique<HistoryReaders>(*caller_, random_.next(), states(), counters_, violation_);
  readers_->start();
  const bool has_refusals =
      limits_.sessions.result_bytes_max == kv::SessionLimits().result_bytes_max;
  if (!has_refusals || draw_chance(random_, 0.25)) return;
  holders_ = std::make_unique<LeaseHolders>(scheduler_, *caller_, random_.next(), states(),
                                            counters_, violation_);
  holders_->start();
  // The other parts draw the same numbers with it as without it.
  Random own(options_.seed ^ 0x1a26e);
  if (!draw_chance(own, 0.4)) return;
  const int long_values = options_.log == LogKind::kDisk || !draw_chance(own, 0.25) ? 0 : 2;
  long_bytes_ = static_cast<std::size_t>(long_values) * kLargeBounds.value_size;
  large_writer_ = std::make_unique<LargeWriter>(*caller_, own.next(), states(), long_values);
  large_writer_->start();
}

void Simulation::add_clients() {
  Clients::Options options;
  options.clients = options_.schedule.clients;
  options.attempt_timeout = options.attempt_timeout + slowness();
  options.workload.value_size = options_.value_size;
  options.has_total_order = options.workload.has_total_order = is(Replication::kPaxos);
  options.workload.has_refusals =
      limits_.sessions.result_bytes_max == kv::SessionLimits().result_bytes_max;
  if (!is(Replication::kForward)) {
    if (draw_chance(random_, 0.5)) options.duplicates = 0.2 * draw_unit(random_);
    if (draw_chance(random_, 0.3)) options.anonymous = 0.2 * draw_unit(random_);
  }
  clients_ = std::make_unique<Clients>(scheduler_, random_.next(), counters_, *invariants_,
                                       violation_, all_replicas(), options);
}

void Simulation::add_operator() {
  // The other parts draw the same numbers with it as without it.
  constexpr std::uint64_t kSeed = 0x11575'0F'ABCDEF;
  operator_ = std::make_unique<MemberOperator>(
      MemberOperator::World{scheduler_, *network_, counters_, *invariants_, violation_,
                            all_replicas()},
      founders() < replicas_.size(), options_.seed ^ kSeed);
}

// The replicas of the replicas file.
std::size_t Simulation::founders() const {
  const bool has_newcomer = !is(Replication::kPaxos) &&
                            std::any_of(schedule_.begin(), schedule_.end(), [](const Step& step) {
                              return step.kind == StepKind::kMembers &&
                                     brings_newcomer(static_cast<MemberChange>(step.b));
                            });
  return options_.schedule.replicas - (has_newcomer ? 1 : 0);
}

Simulation::~Simulation() = default;

Facts Simulation::facts() const {
  return {[this](ReplicaId replica) { return replicas_[replica.value - 1]->incarnation(); },
          [this](ReplicaId replica) { return replicas_[replica.value - 1]->saved_once(); },
          [this](ReplicaId replica) { return replicas_[replica.value - 1]->is_damaged(); },
          limits_.sessions, kept_slots_};
}

// Most clusters are founded at the start. Some are created during the run, and some come from
// the first 0.1.0, which has no disk ids.
std::vector<admission::Record> Simulation::make_records() {
  const double origin = draw_unit(random_);
  const bool is_new = origin < 0.15;
  const bool is_upgraded = !is_new && origin < 0.3;
  std::vector<admission::Record> records(options_.schedule.replicas);
  std::map<ReplicaId, DiskId> disks;
  for (std::size_t i = 0; i < records.size(); ++i) {
    for (std::uint8_t& byte : records[i].disk.bytes) {
      byte = static_cast<std::uint8_t>(random_.next());
    }
    if (i < founders()) disks[ReplicaId{static_cast<std::uint32_t>(i + 1)}] = records[i].disk;
  }
  for (std::size_t i = 0; i < founders(); ++i) {
    const ReplicaId id{static_cast<std::uint32_t>(i + 1)};
    records[i].is_upgraded = is_upgraded;
    records[i].is_founded = !is_new;
    if (is_upgraded) records[i].disks = {{id, records[i].disk}};
    if (!is_new && !is_upgraded) records[i].disks = disks;
  }
  return records;
}

void Simulation::add_replicas(bool has_defaults) {
  std::vector<ReplicaId> ids;
  for (std::uint32_t i = 1; i <= options_.schedule.replicas; ++i) ids.push_back(ReplicaId{i});
  const std::vector<admission::Record> records = make_records();
  const std::vector<ReplicaId> file(ids.begin(),
                                    ids.begin() + static_cast<std::ptrdiff_t>(founders()));
  for (const ReplicaId id : ids) {
    Replica::Options options{{id, file, random_.next(), kept_slots_, {}, has_defaults},
                             options_.protocol,
                             limits_,
                             options_.log,
                             // Replicas were switched on at different times.
                             TimePoint{draw_between(random_, seconds(1), seconds(100'000)).ns},
                             records[id.value - 1]};
    if (!has_defaults && thresholds().divisor > 1)
      options.limits.pacer = {.short_bytes_max = 24, .window_bytes_min = 1};
    // Small, so that a restart finds a state that lags, and a truncated log.
    options.limits.applied_unsaved_max = draw_between(random_, 1, 200);
    options.limits.unsaved_age_max = draw_between(random_, milliseconds(10), seconds(5));
    if (is(Replication::kPaxos)) {
      options.limits.history_bytes_max = draw_history_bytes(random_);
      options.limits.old_log_bytes_min = draw_between(random_, 0, 3) * (std::uint64_t{200} << 10);
    }
    replicas_.push_back(std::make_unique<Replica>(
        options,
        Replica::World{scheduler_, *network_, counters_, *invariants_,
                       [this](Position above) { return send_state(above); }},
        [this](ReplicaId replica) { clients_->replica_stopped(replica); }));
  }
}

SharedState Simulation::send_state(Position above) {
  std::vector<Replica*> sources;
  for (const auto& replica : replicas_) {
    const bool can_send = replica->running() && !replica->paused() && !replica->is_replaced();
    if (can_send && replica->saved() > above) sources.push_back(replica.get());
  }
  if (sources.empty()) return nullptr;
  return sources[random_.next() % sources.size()]->send_state();
}

Outcome Simulation::run() {
  for (const auto& replica : replicas_) replica->start();
  if (!schedule_.empty()) scheduler_.at(schedule_[0].at, *this, EventKind::kStep);
  scheduler_.at(TimePoint{options_.schedule.length.ns}, *this, EventKind::kPhase);
  while (phase_ != Phase::kEnd && !violation_.found()) {
    if (options_.steps_max != 0 && scheduler_.events() >= options_.steps_max) break;
    scheduler_.run_next();
    if (events_left_-- == 0) {
      violation_.report("no replica goes in circles",
                        fmt::format("{} messages were sent", counters_.messages));
    }
  }
  if (!violation_.found() && !is(Replication::kForward)) check_recording();
  return outcome();
}

// Checks the results that clients got, without any knowledge of the replicas.
void Simulation::check_recording() {
  const linearizability::Recording seen = clients_->recording();
  const linearizability::Report report = linearizability::check(seen);
  if (report.verdict != linearizability::Verdict::kLinearizable) {
    violation_.report("linearizability", report.explanation);
  }
  const linearizability::SequentialReport sequential = linearizability::check_sequential(seen);
  if (!sequential.holds) violation_.report("sequential consistency", sequential.explanation);
}

Outcome Simulation::outcome() {
  Outcome result;
  result.ok = !violation_.found();
  result.invariant = violation_.invariant();
  result.what = violation_.what();
  result.step = scheduler_.events();
  result.at = scheduler_.now();
  result.events = scheduler_.events();
  result.trace_hash = scheduler_.trace_hash();
  result.simulated = Duration{scheduler_.now().ns};
  invariants_->count(counters_);
  counters_.restarts -= std::min<std::uint64_t>(counters_.restarts, replicas_.size());
  result.counters = counters_;
  return result;
}

void Simulation::handle(EventKind kind, std::uint64_t /*argument*/) {
  if (kind == EventKind::kPhase) return next_phase();
  RKV_CHECK(kind == EventKind::kStep, "not an event of a simulation");
  if (phase_ != Phase::kSafety) return;
  apply(schedule_[next_step_++]);
  if (next_step_ < schedule_.size()) {
    scheduler_.at(std::max(schedule_[next_step_].at, scheduler_.now()), *this, EventKind::kStep);
  }
}

// ---- The schedule ----

void Simulation::apply(const Step& step) {
  if (is_operation(step.kind)) return clients_->begin(step);
  scheduler_.trace("fault: {}", to_string(step));
  check_sessions();
  switch (step.kind) {
    case StepKind::kCrashAll:
      for (const auto& replica : replicas_) {
        replica->crash(draw_between(random_, Duration{0}, milliseconds(step.b)));
      }
      return;
    case StepKind::kReplyLoss:
      return clients_->set_reply_loss(of_thousand(step.a));
    case StepKind::kPartition:
    case StepKind::kHeal:
    case StepKind::kClog:
    case StepKind::kLoss:
    case StepKind::kDuplicates:
    case StepKind::kReordering:
    case StepKind::kDelay:
    case StepKind::kWrongHint:
      return apply_to_network(step);
    default:
      return apply_to_replica(*replicas_[step.a % replicas_.size()], step);
  }
}

void Simulation::apply_to_network(const Step& step) {
  const ReplicaId a{static_cast<std::uint32_t>(step.a % replicas_.size() + 1)};
  const ReplicaId b{static_cast<std::uint32_t>(step.b % replicas_.size() + 1)};
  switch (step.kind) {
    case StepKind::kPartition: {
      Random who(step.b);
      const std::size_t shape = step.a % kPartitions;
      ++counters_.partitions[shape];
      return network_->set_blocked(
          make_partition(static_cast<Partition>(shape), replicas_.size(), who));
    }
    case StepKind::kHeal:
      return network_->set_blocked({});
    case StepKind::kClog:
      ++counters_.link_clogs;
      return network_->clog(a, b, milliseconds(step.c), scheduler_.now() + seconds(1));
    case StepKind::kWrongHint:
      return network_->tell_wrongly(a, b);
    case StepKind::kLoss:
      weather_.loss = of_thousand(step.a);
      break;
    case StepKind::kDuplicates:
      weather_.duplicates = of_thousand(step.a);
      weather_.duplicates_prepares =
          !std::ranges::contains(schedule_, StepKind::kMembers, &Step::kind);
      break;
    case StepKind::kReordering:
      weather_.reordering = of_thousand(step.a);
      break;
    default:
      weather_.delay_mean = microseconds(step.a);
      break;
  }
  ++counters_.network_changes;
  network_->set_weather(weather_);
}

void Simulation::apply_to_replica(Replica& replica, const Step& step) {
  const Duration time = milliseconds(step.b);
  switch (step.kind) {
    case StepKind::kCrash:
      return replica.crash(time);
    case StepKind::kPause:
      return replica.pause(time);
    case StepKind::kSyncStall:
      ++counters_.sync_stalls;
      return replica.log().stall(time);
    case StepKind::kSyncTime:
      ++counters_.slow_disks;
      return replica.log().set_sync_time(microseconds(step.b));
    case StepKind::kDiskError:
      return replica.log().fail_next_sync();
    case StepKind::kDiskFull:
      counters_.full_disks += step.b;
      return replica.log().set_full(step.b != 0);
    case StepKind::kRot:
      return crash_and_rot(replica, time);
    case StepKind::kStopRole:
      return replica.stop_role(step.b, milliseconds(step.c));
    case StepKind::kDiskRate:
      ++counters_.slow_disks;
      return replica.log().set_rate(step.b);
    case StepKind::kLoseDisk:
      return lose_disk(replica, time);
    case StepKind::kCopyDisk:
      return replica.copy_disk();
    case StepKind::kPutBack:
      return put_back_copy(replica, time);
    case StepKind::kReplicasFile:
      return change_replicas_file(step.a % founders(), step.b % founders());
    case StepKind::kMembers:
      if (operator_ == nullptr) return replica.change_members(step.b);
      return operator_->begin(static_cast<MemberChange>(step.b), replica.id());
    case StepKind::kUnreachable:
      ++counters_.network_changes;
      return network_->set_unreachable(replica.id(), step.b != 0);
    case StepKind::kLoseState:
      return fail_reads(replica, time);
    default:
      ++counters_.clock_changes;
      return replica.set_drift(static_cast<std::int64_t>(step.b) - kDriftBias);
  }
}

// The replica goes on for a while with reads that never end. Then it stops, as after an I/O error,
// or starts again without its state, as after damage.
void Simulation::fail_reads(Replica& replica, Duration restart_after) {
  const Duration time = draw_between(random_, milliseconds(1), milliseconds(500));
  if (!replica.running() || (scheduler_.now() + time).ns >= options_.schedule.length.ns) {
    return lose_state(replica, restart_after);
  }
  replica.fail_reads(time, [this, &replica, restart_after] {
    if (draw_chance(random_, 0.8)) lose_state(replica, restart_after);
    if (replica.running()) replica.crash(restart_after);
  });
}

// One at a time: the others must have the state.
void Simulation::lose_state(Replica& replica, Duration restart_after) {
  const bool is_first = std::none_of(replicas_.begin(), replicas_.end(),
                                     [](const auto& each) { return each->has_lost_state(); });
  if (is_first) replica.lose_state(restart_after);
}

// Only if others know the disk: before that, the replica is simply created again.
void Simulation::lose_disk(Replica& replica, Duration restart_after) {
  const DiskId disk = replica.record().disk;
  const bool is_known = std::any_of(replicas_.begin(), replicas_.end(), [&](const auto& other) {
    const auto known = other->record().disks.find(replica.id());
    return other.get() != &replica && known != other->record().disks.end() && known->second == disk;
  });
  if (!is_known) return;
  ++counters_.lost_disks;
  replica.lose_disk(restart_after);
}

// Only if every other replica knows more about this replica than the copy has. The manual names the
// limit: a newer copy is not noticed.
void Simulation::put_back_copy(Replica& replica, Duration restart_after) {
  const auto is_old = [&](const admission::Record& copy) {
    return std::all_of(replicas_.begin(), replicas_.end(), [&](const auto& other) {
      const auto known = other->record().peers.find(replica.id());
      return other.get() == &replica ||
             (known != other->record().peers.end() && !copy.has_been_at(known->second));
    });
  };
  if (replica.put_back_copy(is_old, restart_after)) ++counters_.old_copies;
}

// Only one replica at a time has a wrong file, because several with the same one would be another
// cluster. Of five replicas, two are missing in the file: then the other three look like a
// majority, but are not.
void Simulation::change_replicas_file(std::size_t index, std::size_t missing) {
  if (wrong_file_.value_or(index) != index) return;
  std::vector<ReplicaId> replicas;
  const std::size_t count = founders();
  for (std::size_t i = 0; i < count; ++i) {
    const bool is_missing = i == missing || (count > 3 && i == (missing + 1) % count);
    if (missing == index || i == index || !is_missing) replicas.push_back(replicas_[i]->id());
  }
  // A new disk with a file of its own founds a separate cluster, and admission cannot tell.
  if (missing != index && replicas.size() == 1) return;
  wrong_file_ = missing == index ? std::nullopt : std::optional(index);
  if (wrong_file_) ++counters_.wrong_files;
  replicas_[index]->set_replicas_file(std::move(replicas));
  replicas_[index]->crash(milliseconds(10));
}

void Simulation::crash_and_rot(Replica& replica, Duration restart_after) {
  replica.crash(restart_after);
  if (replica.rot()) ++counters_.rotten_logs;
}

Outcome run_seed(const Options& options) {
  Simulation simulation(options, make_schedule(options.seed, options.schedule));
  return simulation.run();
}

}  // namespace rkv::sim
