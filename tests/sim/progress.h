#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "base/time.h"
#include "sim/counters.h"
#include "sim/replica.h"
#include "sim/scheduler.h"
#include "sim/tasks.h"
#include "sim/terrain.h"
#include "sim/violation.h"
#include "sim/witnesses.h"

namespace rkv::sim {

// Checks that a cluster makes progress in time, and keeps its leader. Each bound follows from the
// terrain and from the present timeouts of the failure detectors. One check runs at a time.
//
// A trial does one of these things to a healthy cluster. On a fast terrain, a quiet minute may come
// first.
//
//     steady      nothing fails, and nobody is elected. After a quiet minute the terrain becomes
//                 slow, which may cause one election
//     failover    the leader is killed, hangs, or loses its proposer, with a long value open, or
//                 while a follower fetches what it has missed
//     pauses      each replica pauses again and again: two elections at most, and a lease ends
//     long pauses one replica pauses beyond its timeout again and again: one false alarm at most
//     old copy    a replica starts from an old copy, and must wait for the one peer that is up
class Progress {
 public:
  using Then = std::function<void()>;
  // Everything passed by reference or pointer must outlive the object.
  struct World {
    Scheduler& scheduler;
    Counters& counters;
    Violation& violation;
    std::vector<Replica*> replicas;
    Replication replication;
    const Terrain& terrain;
    Terrain::Limits terrain_limits;
    std::function<void(const Terrain& terrain)> set_terrain;
    Then abandon_lease;  // has a short lease granted that nobody renews, if the run has leases
    std::function<bool()> has_leases;
  };
  Progress(World world, std::uint64_t seed);

  // The last fault ends after `delay`. Then these replicas must serve in time, although they may
  // have to start, and to catch up with values of `long_bytes` in all.
  void await_recovery(const std::vector<Replica*>& survivors, Duration delay,
                      std::size_t long_bytes);
  // Draws a trial and begins it. All replicas must be healthy. They run again afterwards, unless it
  // was that of the old copy.
  void begin_trial();
  bool is_busy() const { return is_busy_; }

 private:
  // Returns what is still missing; empty: nothing.
  using Lack = std::function<std::string()>;
  enum class Failure { kKill, kHang, kLostProposer };

  void await(std::string_view rule, Duration bound, const Lack& lack, const Then& then,
             Duration waited = {});
  void await_service(const std::vector<Replica*>& replicas, Duration bound, const Then& then);
  void await_health(const Then& then);
  void repeat(int times, Duration interval, const std::function<void(int left)>& each,
              const Then& then);
  Then limiting_elections(std::string_view rule, std::uint64_t most, const Then& then);
  void end();

  void draw_trial(bool was_quiet);
  void try_steady(bool with_onset);
  void try_failover(bool was_quiet);
  void hang_during_fetch(Replica& victim);
  void fail(Replica& victim, Failure failure, bool was_quiet);
  void try_pauses();
  void try_long_pauses();
  void try_old_copy();
  void start_old_copy(Replica& copied, const Replica& peer);

  bool has_leaders() const { return world_.replication == Replication::kPaxos; }
  Replica& any_replica() { return *world_.replicas[random_.below(world_.replicas.size())]; }
  Duration longest_timeout() const;
  Duration failover_time(std::size_t long_bytes) const;
  Duration recovery_time(std::size_t long_bytes) const;

  const World world_;
  Random random_;
  Tasks tasks_;
  Witnesses witnesses_;
  std::size_t long_bytes_ = 0;  // of await_recovery()
  bool is_busy_ = false;
};

}  // namespace rkv::sim
