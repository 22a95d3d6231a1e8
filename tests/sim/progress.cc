#include "sim/progress.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "model/cluster/cluster.h"
#include "replication/paxos/paxos_options.h"
#include "sim/draw.h"

namespace rkv::sim {
namespace {

constexpr Duration kPollInterval = milliseconds(20);
constexpr Duration kQuietMinute = seconds(66);  // also by a slow clock

// The true time in which a timer ends, by the slowest clock.
constexpr Duration at_latest(Duration time) { return time * 12 / 11; }

}  // namespace

Progress::Progress(World world, std::uint64_t seed)
    : world_(std::move(world)),
      random_(seed),
      tasks_(world_.scheduler, nullptr),
      witnesses_(world_.scheduler, world_.replicas) {}

// ---- Bounds ----

Duration Progress::longest_timeout() const {
  Duration longest;
  for (const Replica* const replica : world_.replicas) {
    if (replica->running()) longest = std::max(longest, replica->gate().longest_timeout());
  }
  return at_latest(longest);
}

// From when the leader is known to be gone: its lease, a pre-vote that may come too early, both
// phases, the put that waits, and one more. A long value may be on its way, and is then in a
// promise, an Accept and a Fetch. A write may wait for the sync before its own.
Duration Progress::failover_time(std::size_t long_bytes) const {
  constexpr Duration kForCallsAndStores = milliseconds(400);
  const paxos::Options times;
  return at_latest(times.lease + times.election_max * 2) + kForCallsAndStores +
         world_.terrain.time_for(12, 10, 4 * long_bytes);
}

// A start waits for its peers, and a state may have to come with another start. A leader that
// cannot be called must make way. On a fast terrain, a message may carry one value only.
Duration Progress::recovery_time(std::size_t long_bytes) const {
  constexpr Duration kForStartsAndStates = seconds(8);
  Position lowest = UINT64_MAX;
  Position highest = 0;
  for (const Replica* const replica : world_.replicas) {
    lowest = std::min(lowest, replica->saved());
    highest = std::max(highest, replica->saved_once());
  }
  const auto lag = static_cast<std::int64_t>(highest - lowest);
  constexpr Duration kToApplyOne = milliseconds(5);
  return kForStartsAndStates + longest_timeout() + failover_time(long_bytes) * 2 +
         (kToApplyOne + world_.terrain.turn) * lag;
}

// ---- Steps of a check ----

void Progress::await(std::string_view rule, Duration bound, const Lack& lack, const Then& then,
                     Duration waited) {
  const std::string missing = lack();
  if (missing.empty()) return then();
  if (waited >= bound) {
    return world_.violation.report(
        rule, fmt::format("after {} ms, {}; {}", bound.ms(), missing, world_.terrain.to_string()));
  }
  tasks_.after(kPollInterval,
               [=, this] { await(rule, bound, lack, then, waited + kPollInterval); });
}

void Progress::await_service(const std::vector<Replica*>& replicas, Duration bound,
                             const Then& then) {
  witnesses_.start();
  const TimePoint since = world_.scheduler.now();
  await(
      "each survivor serves in time", bound,
      [=, this] { return witnesses_.describe_unserved(replicas, since); }, then);
}

void Progress::await_health(const Then& then) {
  const auto find_down = [this] {
    for (const Replica* const replica : world_.replicas) {
      if (!replica->running()) return name_of(replica->id()) + " does not run";
      for (const env::PeerState& peer : replica->gate().states()) {
        if (!peer.up) return name_of(peer.id) + " is down for " + name_of(replica->id());
      }
    }
    return std::string();
  };
  const Duration bound = recovery_time(long_bytes_ + world_.terrain.long_value_bytes);
  await("healthy peers are up", bound, find_down,
        [=, this] { await_service(world_.replicas, bound, then); });
}

void Progress::repeat(int times, Duration interval, const std::function<void(int left)>& each,
                      const Then& then) {
  if (times == 0) return then();
  each(times);
  tasks_.after(interval, [=, this] { repeat(times - 1, interval, each, then); });
}

// The result checks the elections from now until it is called. Without leaders, it counts how often
// a peer was taken for down.
Progress::Then Progress::limiting_elections(std::string_view rule, std::uint64_t most,
                                            const Then& then) {
  const std::uint64_t* const count =
      has_leaders() ? &world_.counters.leaders : &world_.counters.peer_timeouts;
  return [=, this, before = *count] {
    if (*count - before <= (has_leaders() ? most : 0)) return then();
    world_.violation.report(rule, fmt::format("there were {} {}; {}", *count - before,
                                              has_leaders() ? "elections" : "false alarms",
                                              world_.terrain.to_string()));
  };
}

void Progress::end() {
  witnesses_.stop();
  is_busy_ = false;
}

void Progress::await_recovery(const std::vector<Replica*>& survivors, Duration delay,
                              std::size_t long_bytes) {
  is_busy_ = true;
  long_bytes_ = long_bytes;
  tasks_.after(delay, [this, survivors] {
    ++world_.counters.recoveries;
    await_service(survivors, recovery_time(long_bytes_), [this] { end(); });
  });
}

// ---- Trials ----

void Progress::begin_trial() {
  is_busy_ = true;
  const bool is_quiet = !world_.terrain.is_slow && draw_chance(random_, 0.2);
  // The return of the last replica may still cause an election.
  await_health([=, this] {
    witnesses_.stop();
    tasks_.after(is_quiet ? kQuietMinute : failover_time(0),
                 [=, this] { await_health([=, this] { draw_trial(is_quiet); }); });
  });
}

void Progress::draw_trial(bool was_quiet) {
  const double which = draw_unit(random_);
  if (which < 0.3) return try_steady(was_quiet);
  if (which < 0.45) return try_pauses();
  if (which < 0.55) return try_old_copy();
  if (which < 0.6) return try_long_pauses();
  try_failover(was_quiet);
}

void Progress::try_steady(bool with_onset) {
  ++(with_onset ? world_.counters.onsets : world_.counters.steady_trials);
  const Terrain before = world_.terrain;
  if (with_onset) world_.set_terrain(Terrain::draw_slow(random_, world_.terrain_limits));
  world_.scheduler.trace("trial: steady, with {}", world_.terrain.to_string());
  const std::size_t bytes = world_.terrain.long_value_bytes;
  const auto put_long = [this, bytes](int /*left*/) { witnesses_.put_long(any_replica(), bytes); };
  const Duration interval = seconds(2) + world_.terrain.transfer_time(2 * bytes);
  const Then finish = [=, this] {
    // An onset ends first, because the replicas' limits and times were drawn for a fast terrain.
    world_.set_terrain(before);
    await_health([this] { end(); });
  };
  const Then go_on = [=, this] {
    repeat(3, interval, put_long,
           limiting_elections("a steady cluster keeps its leader", 0, finish));
  };
  if (!with_onset && bytes == 0) return go_on();
  repeat(1, interval + failover_time(bytes), put_long,
         limiting_elections("an onset causes one election at most", 1, go_on));
}

void Progress::try_failover(bool was_quiet) {
  Replica* victim = &any_replica();
  for (Replica* const replica : world_.replicas) {
    if (has_leaders() && replica->view().leading) victim = replica;
  }
  const MembersAt& members = victim->store().members();
  if (members.slot != 0 && members.list.voters().size() < 3) return try_steady(was_quiet);
  ++world_.counters.failovers;
  const std::size_t bytes = world_.terrain.long_value_bytes;
  if (has_leaders() && world_.terrain.is_slow && draw_chance(random_, 0.25)) {
    return hang_during_fetch(*victim);
  }
  Failure failure = draw_chance(random_, 0.5) ? Failure::kKill : Failure::kHang;
  if (has_leaders() && draw_chance(random_, 0.15)) failure = Failure::kLostProposer;
  witnesses_.put_long(*victim, bytes);
  tasks_.after(draw_between(random_, Duration(), world_.terrain.time_for(1, 1, bytes)),
               [=, this] { fail(*victim, failure, was_quiet); });
}

void Progress::hang_during_fetch(Replica& victim) {
  Replica& follower = *world_.replicas[victim.id().value % world_.replicas.size()];
  follower.crash(milliseconds(200) + world_.terrain.time_for(2, 2, 0));
  const auto find_lack = [&follower] {
    const bool follows = follower.running() && follower.view().round != 0;
    return follows ? std::string() : name_of(follower.id()) + " has no leader";
  };
  await("a restarted replica finds its leader", recovery_time(0), find_lack, [this, &victim] {
    tasks_.after(draw_between(random_, Duration(), world_.terrain.time_for(1, 0, 0)),
                 [this, &victim] { fail(victim, Failure::kHang, false); });
  });
}

void Progress::fail(Replica& victim, Failure failure, bool was_quiet) {
  Duration bound = failover_time(world_.terrain.long_value_bytes);
  world_.scheduler.trace("trial: failover");
  if (failure == Failure::kKill) {
    victim.crash();
  } else if (failure == Failure::kHang) {
    // After a quiet minute, the suspicion takes the place of the lease.
    if (!was_quiet) bound = bound + longest_timeout();
    victim.pause(bound * 2);
  } else {
    victim.stop_role(kProposerRole, bound);
  }
  const Then bring_back = [this, &victim] {
    victim.resume();
    victim.start();
    await_health([this] { end(); });
  };
  if (!has_leaders()) return tasks_.after(bound, bring_back);
  std::vector<Replica*> survivors = world_.replicas;
  std::erase(survivors, &victim);
  await_service(survivors, bound, bring_back);
}

// Each replica pauses once in 2 s, or each leader does.
void Progress::try_pauses() {
  ++world_.counters.pause_trials;
  world_.scheduler.trace("trial: pauses");
  const bool follows_leader = has_leaders() && draw_chance(random_, 0.5);
  const int count = static_cast<int>(world_.replicas.size());
  const Duration length = std::min(milliseconds(400), seconds(2) / count);
  const auto pause_one = [=, this](int left) {
    for (Replica* const replica : world_.replicas) {
      const bool is_next = follows_leader
                               ? left % count == 0 && replica->running() && replica->view().leading
                               : left % count + 1 == static_cast<int>(replica->id().value);
      if (is_next) replica->pause(length);
    }
  };
  const Then check_leases = [this] {
    if (!world_.has_leases()) return await_health([this] { end(); });
    world_.violation.report("a lease that is not renewed ends",
                            "it has not during pauses; " + world_.terrain.to_string());
  };
  world_.abandon_lease();
  const Duration time = seconds(14) + failover_time(0) * 2;
  repeat(static_cast<int>(time.ms() / 2000) * count, seconds(2) / count, pause_one,
         limiting_elections("repeated pauses cause two elections at most", 2, check_leases));
}

void Progress::try_long_pauses() {
  ++world_.counters.pause_trials;
  world_.scheduler.trace("trial: long pauses");
  const auto pause = [&victim = any_replica()](int /*left*/) { victim.pause(milliseconds(1500)); };
  repeat(4, seconds(3), pause, [this, before = world_.counters.peer_timeouts] {
    const std::uint64_t alarms = world_.counters.peer_timeouts - before;
    if (alarms < world_.replicas.size()) return await_health([this] { end(); });
    world_.violation.report("a timeout grows after a false alarm",
                            fmt::format("there were {}; {}", alarms, world_.terrain.to_string()));
  });
}

void Progress::try_old_copy() {
  ++world_.counters.copy_trials;
  world_.scheduler.trace("trial: old copy");
  Replica& copied = any_replica();
  const Replica& peer = *world_.replicas[copied.id().value % world_.replicas.size()];
  copied.copy_disk();
  copied.crash();
  copied.start();
  await_health([this, &copied, &peer] { start_old_copy(copied, peer); });
}

void Progress::start_old_copy(Replica& copied, const Replica& peer) {
  witnesses_.stop();
  for (Replica* const replica : world_.replicas) {
    if (replica != &peer) replica->crash();
  }
  copied.put_back_copy([](const admission::Record& /*copy*/) { return true; }, seconds(1));
  const auto check = [this, &copied](int /*left*/) {
    if (!copied.running() || !copied.problem().empty()) return;
    world_.violation.report("a start waits for a peer that is up",
                            "an old copy takes part; " + world_.terrain.to_string());
  };
  repeat(400, kPollInterval, check, [this] { end(); });
}

}  // namespace rkv::sim
