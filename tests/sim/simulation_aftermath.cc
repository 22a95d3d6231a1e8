// The part of Simulation after the time of faults: checks that the cluster recovers.

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "base/check.h"
#include "sim/draw.h"
#include "sim/simulation.h"

namespace rkv::sim {
namespace {

// When enough replicas work, every operation must end within this time. Clients have several of
// them, and may rest long between attempts. Progress has the bound for the replicas themselves.
constexpr Duration kLivenessMax = seconds(40);
// When all replicas work, all must have the same state within this time.
constexpr Duration kConvergenceMax = seconds(40);
// Changes of members follow one another, and a new replica may load a state more than once.
constexpr Duration kMembersMax = seconds(300);
// Paxos: a leader without room steps down again only after this time.
constexpr Duration kMakesWayAgainAfter = seconds(60);
constexpr Duration kProgressInterval = milliseconds(100);  // between checks of the progress
// The last lease outlasts the time between two disturbances. So it never ends if each of them gives
// it its whole time again. A restart loses up to half of the time that was counted.
constexpr Duration kDisturbanceInterval = seconds(5);
constexpr Duration kLastTtl = seconds(8);
constexpr Duration kLastExpiryMax = seconds(35);

}  // namespace

// Whether the replica was removed from the cluster.
bool Simulation::has_left(const Replica& replica) const {
  return operator_ != nullptr && !operator_->is_member(replica.id());
}

bool Simulation::takes_part(const Replica& replica) const {
  return replica.running() && !replica.is_replaced() && !has_left(replica);
}

// A slow terrain gets the time of some calls more, and that of its long values.
void Simulation::begin_phase(Phase phase, Duration time) {
  phase_ = phase;
  phase_time_ = time + slowness() * 40 + network_->terrain().transfer_time(4 * long_bytes_);
  phase_end_ = scheduler_.now() + phase_time_;
}

void Simulation::next_phase() {
  if (phase_ == Phase::kSafety && operator_ != nullptr) {
    operator_->close();
    begin_phase(Phase::kMembers, kMembersMax);
    calm_down();
  } else if (phase_ == Phase::kSafety) {
    end_faults();
  } else {
    check_progress();
  }
  if (phase_ != Phase::kEnd) scheduler_.after(kProgressInterval, *this, EventKind::kPhase);
}

void Simulation::end_faults() {
  if (readers_ != nullptr) readers_->stop();
  if (holders_ != nullptr) holders_->stop();
  if (large_writer_ != nullptr) large_writer_->stop();
  if (can_go_on()) {
    begin_phase(Phase::kLiveness, kLivenessMax);
    begin_liveness();
  } else {
    begin_phase(Phase::kRefusals, kConvergenceMax);
    begin_convergence();
  }
}

bool Simulation::is_founded() const {
  return std::all_of(replicas_.begin(), replicas_.end(),
                     [](const auto& replica) { return replica->record().is_founded; });
}

bool Simulation::have_members_changed() const {
  return std::any_of(schedule_.begin(), schedule_.end(),
                     [](const Step& step) { return step.kind == StepKind::kMembers; });
}

// The number of replicas that must work. In a new cluster all replicas must have met. After changes
// of members any of them may be needed.
std::size_t Simulation::needed() const {
  if (operator_ != nullptr) return operator_->members().size();
  const bool may_lack_some = is(Replication::kPaxos) && is_founded() && !have_members_changed();
  return may_lack_some ? replicas_.size() / 2 + 1 : replicas_.size();
}

// Whether enough replicas have everything that was ever on their disks.
bool Simulation::can_go_on() const {
  const auto whole = std::count_if(replicas_.begin(), replicas_.end(), [this](const auto& replica) {
    return !replica->is_replaced() && !replica->is_damaged() && !has_left(*replica);
  });
  return static_cast<std::size_t>(whole) >= needed();
}

// From now on there are no new faults.
void Simulation::calm_down() {
  weather_ = {};
  network_->set_weather(weather_);
  network_->set_blocked({});
  network_->set_call_timeout(peers::kCallStallMax);
  clients_->set_reply_loss(0);
  for (const auto& replica : replicas_) {
    replica->log().set_full(false);
    replica->log().set_sync_time(microseconds(100));
    replica->log().set_rate(0);
    network_->set_unreachable(replica->id(), false);
  }
  if (wrong_file_) change_replicas_file(*wrong_file_, *wrong_file_);
}

// The time until the faults have ended that calm_down() does not end.
Duration Simulation::rest_of_faults() const {
  TimePoint end = scheduler_.now() + network_->time_to_drain();
  for (std::size_t i = 0; i < next_step_; ++i) {
    const Step& step = schedule_[i];
    if (step.kind == StepKind::kStopRole) end = std::max(end, step.at + milliseconds(step.c));
    if (step.kind == StepKind::kSyncStall) end = std::max(end, step.at + milliseconds(step.b));
  }
  return end - scheduler_.now();
}

void Simulation::begin_liveness() {
  const std::size_t well = needed();
  scheduler_.trace("{} are well from now on", well);
  calm_down();
  clients_->set_patient();
  // Replicas with undamaged disks come first; among them the choice is random. To repair a damaged
  // log, another replica may be needed.
  std::vector<std::size_t> order(replicas_.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::rotate(order.begin(),
              order.begin() + static_cast<std::ptrdiff_t>(random_.below(order.size())),
              order.end());
  std::stable_partition(order.begin(), order.end(),
                        [this](std::size_t i) { return !replicas_[i]->is_damaged(); });
  std::stable_partition(order.begin(), order.end(),
                        [this](std::size_t i) { return !replicas_[i]->is_replaced(); });
  std::stable_partition(order.begin(), order.end(),
                        [this](std::size_t i) { return !has_left(*replicas_[i]); });
  const bool dead = draw_chance(random_, 0.5);
  // Or the others can call and cannot be called: one of them may lead, and must make way.
  const bool is_one_way = !dead && draw_chance(random_, 0.5);
  LinkMatrix blocked{};
  std::vector<Replica*> survivors;
  for (std::size_t i = 0; i < order.size(); ++i) {
    Replica& replica = *replicas_[order[i]];
    if (i < well) {
      survivors.push_back(&replica);
      replica.resume();
      replica.start();
    } else if (is_one_way) {
      network_->set_unreachable(replica.id(), true);
    } else if (dead) {
      replica.keep_down(true);
      replica.crash();
    } else {
      for (std::size_t other = 0; other < order.size(); ++other) {
        blocked[order[i]][other] = blocked[other][order[i]] = true;
      }
    }
  }
  network_->set_blocked(blocked);
  progress_->await_recovery(survivors, rest_of_faults(), long_bytes_);
  begin_operations();
}

// Gives every client an operation that must end, so that some have only just begun.
void Simulation::begin_operations() {
  for (std::uint32_t client = 0; client < options_.schedule.clients; ++client) {
    const std::uint32_t replica = static_cast<std::uint32_t>(random_.below(replicas_.size()));
    clients_->begin({scheduler_.now(), StepKind::kPut, client, client, replica});
    clients_->begin({scheduler_.now(), StepKind::kGet, client, client, replica});
  }
}

void Simulation::begin_convergence() {
  scheduler_.trace("all are well from now on");
  calm_down();
  for (const auto& replica : replicas_) {
    replica->keep_down(false);
    replica->resume();
    replica->start();
  }
}

bool Simulation::are_all_whole() const {
  return std::all_of(replicas_.begin(), replicas_.end(), [this](const auto& replica) {
    return takes_part(*replica) && !replica->is_damaged();
  });
}

void Simulation::end_trial() {
  if (counters_.copy_trials > 0) {  // it leaves no majority
    phase_ = Phase::kEnd;
  } else if (!begin_last_lease()) {
    begin_last_faults();
  }
}

// In some runs a lease is granted that nobody renews. On a slow terrain, the elections would take
// all the time between the disturbances.
bool Simulation::begin_last_lease() {
  if (holders_ == nullptr || !are_all_whole() || network_->terrain().is_slow) return false;
  if (!draw_chance(random_, 0.4)) return false;
  restarts_all_ = draw_chance(random_, 0.5);
  begin_phase(Phase::kLastGrant, kLivenessMax);
  holders_->abandon_one(kLastTtl, [this] {
    begin_phase(Phase::kLastExpiry, kLastExpiryMax);
    next_disturbance_ = scheduler_.now() + draw_between(random_, Duration(), kDisturbanceInterval);
  });
  return true;
}

void Simulation::check_last_lease() {
  const LeaseStates& leases = states().leases().present();
  if (phase_ == Phase::kLastGrant) {
    if (scheduler_.now() < phase_end_) return;
    violation_.report("healed replicas are well", "they grant no lease");
  } else if (leases.empty()) {
    ++(restarts_all_ ? counters_.expired_despite_restarts : counters_.expired_despite_moves);
    begin_last_faults();
  } else if (scheduler_.now() >= phase_end_) {
    violation_.report("a lease that is not renewed ends",
                      fmt::format("lease {} has not within {} s, while {} every {} s",
                                  kv::lease_name(leases.begin()->first), kLastExpiryMax.ms() / 1000,
                                  restarts_all_ ? "all replicas restart" : "the lead moves",
                                  kDisturbanceInterval.ms() / 1000));
  } else if (scheduler_.now() >= next_disturbance_) {
    next_disturbance_ = next_disturbance_ + kDisturbanceInterval;
    disturb_lease_times();
  }
}

void Simulation::disturb_lease_times() {
  for (const auto& replica : replicas_) {
    if (restarts_all_) {
      replica->crash(draw_between(random_, milliseconds(1), milliseconds(100)));
    } else if (replica->running() && replica->view().leading) {
      replica->stop_role(kProposerRole, milliseconds(500));
    }
  }
}

void Simulation::begin_last_faults() {
  begin_phase(begin_full_leader() ? Phase::kFullLeader
              : begin_need()      ? Phase::kNeed
                                  : Phase::kEnd,
              kLivenessMax);
  if (phase_ == Phase::kFullLeader) phase_end_ = phase_end_ + kMakesWayAgainAfter;
}

// In some runs the leader's disk gets full while a majority has room.
bool Simulation::begin_full_leader() {
  const auto well = std::count_if(replicas_.begin(), replicas_.end(),
                                  [this](const auto& replica) { return takes_part(*replica); });
  const bool has_room = static_cast<std::size_t>(well) > replicas_.size() / 2 + 1;
  if (!is(Replication::kPaxos) || !has_room || have_members_changed()) return false;
  if (!draw_chance(random_, 0.25)) return false;
  for (const auto& replica : replicas_) {
    if (takes_part(*replica)) replica->log().set_full(replica->view().leading);
  }
  scheduler_.trace("the leader's disk is full from now on");
  begin_operations();
  return true;
}

void Simulation::end_full_leader() {
  for (const auto& replica : replicas_) replica->log().set_full(false);
  phase_ = begin_need() ? Phase::kNeed : Phase::kEnd;
}

// Stops so many good replicas that those with damaged logs are needed, if there are any.
bool Simulation::begin_need() {
  if (!is(Replication::kPaxos)) return false;
  const auto runs = [this](const auto& replica) { return takes_part(*replica); };
  const auto is_back = [&](const auto& replica) { return runs(replica) && replica->is_damaged(); };
  if (std::none_of(replicas_.begin(), replicas_.end(), is_back)) return false;
  scheduler_.trace("those whose logs were damaged are needed from now on");
  const auto running =
      static_cast<std::size_t>(std::count_if(replicas_.begin(), replicas_.end(), runs));
  std::size_t spare = running - (replicas_.size() / 2 + 1);
  for (const auto& replica : replicas_) {
    if (!takes_part(*replica) || replica->is_damaged() || spare == 0) continue;
    replica->keep_down(true);
    replica->crash();
    --spare;
  }
  begin_operations();
  return true;
}

void Simulation::check_progress() {
  switch (phase_) {
    case Phase::kMembers:
      if (operator_->open_goals().empty()) return end_faults();
      if (scheduler_.now() < phase_end_) return;
      return violation_.report("every change of members ends", operator_->open_goals());
    case Phase::kLiveness:
      if (progress_->is_busy()) return;
      check_operations(is(Replication::kPaxos) ? "with a majority every operation ends"
                                               : "with all replicas every operation ends",
                       Phase::kConvergence);
      if (phase_ == Phase::kConvergence) begin_convergence();
      return;
    case Phase::kConvergence:
      return check_convergence();
    case Phase::kHealth:
      return check_health();
    case Phase::kTrial:
      if (!progress_->is_busy()) end_trial();
      return;
    case Phase::kLastGrant:
    case Phase::kLastExpiry:
      return check_last_lease();
    case Phase::kFullLeader:
      check_operations("a leader without room makes way", Phase::kNeed);
      if (phase_ == Phase::kNeed) end_full_leader();
      return;
    case Phase::kRefusals:
      return check_refusals();
    default:
      return check_operations("those whose logs were damaged are as good as others", Phase::kEnd);
  }
}

// Starts the next phase when all operations have ended.
void Simulation::check_operations(std::string_view invariant, Phase next) {
  if (clients_->open() == 0) {
    begin_phase(next, kConvergenceMax);
  } else if (scheduler_.now() >= phase_end_) {
    violation_.report(invariant, fmt::format("{} have not within {} s; {}; applied:{}",
                                             clients_->open(), phase_time_.ms() / 1000,
                                             clients_->describe_open(), describe_positions()));
  }
}

void Simulation::check_convergence() {
  if (is(Replication::kForward)) {  // it promises no more
    phase_ = Phase::kEnd;
  } else if (converged()) {
    begin_phase(Phase::kHealth, kLivenessMax);
  } else if (scheduler_.now() >= phase_end_) {
    violation_.report("healed replicas come to the same state",
                      fmt::format("they have not within {} s; they have applied{}{}",
                                  phase_time_.ms() / 1000, describe_positions(), describe_lacks()));
  }
}

// Checks that no problem is left that needs an operator. Writes may have to continue for that: a
// replica whose log was damaged votes again when it has learned more than it can have lost.
void Simulation::check_health() {
  std::string problem;
  for (const auto& replica : replicas_) {
    if (!takes_part(*replica)) continue;
    const std::string its_problem = replica->manager().role().problem + replica->problem();
    if (its_problem.empty()) continue;
    problem += fmt::format(" replica {}: {};", replica->id().value, its_problem);
  }
  problem += describe_unrefused();
  if (clients_->open() == 0 && problem.empty()) {
    phase_ = Phase::kTrial;
    const bool has_all =
        std::ranges::all_of(replicas_, [this](const auto& each) { return takes_part(*each); });
    if (options_.schedule.faults && has_all) progress_->begin_trial();
  } else if (scheduler_.now() >= phase_end_) {
    violation_.report("healed replicas are well",
                      fmt::format("they are not within {} s: {} operations are open;{}",
                                  phase_time_.ms() / 1000, clients_->open(), problem));
  } else if (clients_->open() == 0) {
    begin_operations();
  }
}

// Checks that replicas that have lost their disks know that they must not take part.
void Simulation::check_refusals() {
  const std::string unrefused = describe_unrefused();
  if (unrefused.empty()) {
    phase_ = Phase::kEnd;
  } else if (scheduler_.now() >= phase_end_) {
    violation_.report("other disks are refused", unrefused);
  }
}

std::string Simulation::describe_unrefused() const {
  std::string unrefused;
  for (const auto& replica : replicas_) {
    if (!replica->is_replaced() || !replica->running() || !replica->problem().empty()) continue;
    unrefused += fmt::format(" replica {} takes part without its own disk;", replica->id().value);
  }
  return unrefused;
}

std::string Simulation::describe_positions() const {
  std::string positions;
  for (const auto& replica : replicas_) {
    if (!takes_part(*replica)) continue;
    positions += fmt::format(" {}", replica->store().applied());
    if (options_.protocol.view == nullptr) continue;
    const View view = replica->view();
    if (is(Replication::kPaxos)) {
      positions += fmt::format(" (cut {}{})", view.truncated, view.leading ? ", leads" : "");
    } else {
      positions += fmt::format(" ({} open)", view.open);
    }
  }
  return positions;
}

std::string Simulation::describe_lacks() const {
  std::string lacks;
  for (const auto& replica : replicas_) {
    if (!takes_part(*replica)) continue;
    const std::string what = invariants_->lacks(replica->id(), replica->store().applied());
    if (!what.empty()) lacks += fmt::format("; replica {} {}", replica->id().value, what);
  }
  return lacks;
}

bool Simulation::converged() {
  std::optional<Position> applied;
  for (const auto& replica : replicas_) {
    if (replica->is_replaced() || has_left(*replica)) continue;
    if (replica->broken()) {
      if (!replica->is_damaged()) {
        violation_.report("a log that was not damaged can be opened",
                          fmt::format("replica {} cannot start", replica->id().value));
      }
      continue;
    }
    if (!replica->running()) return false;
    const Position its_applied = replica->store().applied();
    if (!invariants_->lacks(replica->id(), its_applied).empty()) return false;
    if (replica->view().open > 0) return false;
    if (its_applied != applied.value_or(its_applied)) return false;
    applied = its_applied;
  }
  check_equal_states();
  check_remembered();
  return true;
}

void Simulation::check_equal_states() {
  std::map<Position, kv::StateHash> hashes;
  for (const auto& replica : replicas_) {
    if (!takes_part(*replica)) continue;
    replica->store().hash([this, &hashes](const kv::StateHash& hash) {
      const auto [other, is_first] = hashes.try_emplace(hash.position, hash);
      if (is_first || other->second.hash == hash.hash) return;
      violation_.report("equal state at equal position",
                        fmt::format("two replicas differ at position {}", hash.position));
    });
  }
  check_sessions();
}

// Where all replicas have one order of writes, the remembered results are a part of the state, and
// are the same after a restart.
void Simulation::check_sessions() {
  using Digest = std::array<std::uint8_t, 16>;
  std::map<Position, Digest> digests;
  for (const auto& replica : replicas_) {
    if (!takes_part(*replica) || is(Replication::kForward)) continue;
    const kv::Store& store = replica->store();
    const kv::SessionTable& sessions = replica->manager().sessions();
    counters_.epochs = std::max(counters_.epochs, sessions.epoch());
    const Digest digest = sessions.digest();
    kv::SessionTable loaded(limits_.sessions);
    loaded.load_epoch(store.epoch());
    store.visit_replies(
        [&loaded](const kv::ReplyId& id, const kv::Reply& reply) { loaded.load(id, reply); });
    if (loaded.digest() != digest) {
      violation_.report("what is remembered is stored",
                        fmt::format("replica {} would start with other sessions at position {}",
                                    replica->id().value, store.applied()));
    }
    if (!is(Replication::kPaxos)) continue;
    const auto [other, is_first] = digests.try_emplace(store.applied(), digest);
    if (!is_first && other->second != digest) {
      violation_.report("equal sessions at equal position",
                        fmt::format("two replicas differ at position {}", store.applied()));
    }
  }
}

// When everything is applied everywhere, all replicas answer the retry of any operation alike,
// except for positions.
void Simulation::check_remembered() {
  if (is(Replication::kForward)) return;
  const Replica* first = nullptr;
  for (const auto& replica : replicas_) {
    if (!takes_part(*replica)) continue;
    if (first == nullptr) first = replica.get();
    const kv::SessionTable& ours = replica->manager().sessions();
    const kv::SessionTable& theirs = first->manager().sessions();
    if (ours.epoch() != theirs.epoch()) {
      violation_.report(
          "equal sessions at equal position",
          fmt::format("replica {} has epoch {}, replica {} has {}", replica->id().value,
                      ours.epoch(), first->id().value, theirs.epoch()));
    }
    for (const OperationId& operation : clients_->issued()) {
      const OperationId retry{operation.client, operation.sequence, 0};
      const std::optional<kv::Applied> one = ours.known(retry, 0);
      const std::optional<kv::Applied> other = theirs.known(retry, 0);
      const bool is_same =
          one.has_value() == other.has_value() &&
          (!one || (one->outcome == other->outcome && one->version == other->version));
      if (is_same) continue;
      violation_.report(
          "retries are answered alike everywhere",
          fmt::format("replicas {} and {} differ about write {}/{}", replica->id().value,
                      first->id().value, operation.client, operation.sequence));
    }
  }
}

}  // namespace rkv::sim
