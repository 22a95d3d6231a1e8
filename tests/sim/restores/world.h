#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/random.h"
#include "model/restore/messages.h"
#include "sim/draw.h"
#include "sim/scheduler.h"
#include "sim/seed_runs.h"
#include "sim/tasks.h"

namespace rkv::sim::restores {

class Member;

// What the parts of a run share, and what the checks know of its past.
struct World {
  explicit World(std::uint64_t seed) : random(seed) {}

  Random random;
  Scheduler scheduler;
  Tasks tasks{scheduler, nullptr};
  Findings findings;
  std::map<ReplicaId, Member*> members;
  std::map<ReplicaId, Member*> hosts;  // also those that were removed
  double loss = 0;                     // of each message
  double slowness = 0;                 // the chance that a message or a disk takes seconds
  double crashes = 0;                  // the chance of a crash at each step of a restore

  // What a cluster has acknowledged.
  struct Acknowledged {
    Position revision = 0;
    std::uint64_t epoch = 0;
    std::uint64_t changes = 0;  // of members, and of the limit of size
  };
  std::map<ClusterId, Acknowledged> acknowledged;
  ClusterId present{{1}};                      // after the last decision
  std::map<ClusterId, restore::Hash> decided;  // with the driver's data
  std::set<ClusterId> reported_dropped;        // to an operator

  bool chance(double probability) { return draw_chance(random, probability); }
  Duration delay() {
    return draw_exponential(random,
                            chance(slowness) ? seconds(4) : milliseconds(chance(0.2) ? 300 : 3));
  }
  void count(const std::string& name) { ++findings.counts[name]; }
  void expect(bool holds, const std::string& rule) {
    if (!holds)
      findings.violations.try_emplace(rule, fmt::format("at event {}", scheduler.events()));
  }
  // A message arrives late, twice or never.
  void send(const std::function<void()>& arrive) {
    if (!chance(loss)) tasks.after(delay(), arrive);
    if (chance(loss)) tasks.after(draw_exponential(random, seconds(8)), arrive);
  }
};

}  // namespace rkv::sim::restores
