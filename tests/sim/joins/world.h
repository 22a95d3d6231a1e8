#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "sim/counters.h"
#include "sim/draw.h"
#include "sim/scheduler.h"
#include "sim/seed_runs.h"
#include "sim/tasks.h"

namespace rkv::sim::joins {

class Machine;

using Address = std::uint32_t;  // of a host; 0: none
using Addresses = std::set<Address>;

// The name server, with its past: a cache answers from there.
class Names {
 public:
  static constexpr Duration kAgeMax = seconds(20);  // of an answer

  void set(const std::string& name, Address address, bool leads_there, TimePoint now);
  Addresses at(const std::string& name, TimePoint time) const;

 private:
  std::map<std::string, std::map<TimePoint, Addresses>> records_;
};

// The chances of faults. Each is 0 when the faults have ended.
struct Weather {
  double loss = 0;           // of a GREET, a JOIN or an answer; as many are repeated late
  double slowness = 0;       // such a message, a look-up or a disk takes seconds
  double crashes = 0;        // at each step of the rules
  double disk_losses = 0;    // at each crash
  double moves = 0;          // at each crash: the host gets another address
  double stale_names = 0;    // of each look-up
  double failing_names = 0;  // the same
};

// What the parts of a run share.
struct World {
  static constexpr const char* kService = "all";  // the name with the addresses of all hosts

  explicit World(std::uint64_t seed) : random(seed) {}

  bool chance(double probability) { return draw_chance(random, probability); }
  TimePoint now() const { return scheduler.now(); }
  Duration delay();
  // A message arrives late, twice or never.
  void send(const std::function<void()>& arrive);
  // Null if no process runs there.
  Machine* running_at(Address address) const;
  Address take_address();

  void count(const std::string& name) { ++findings.counts[name]; }
  // Counts the first clause of a reason, without its numbers.
  void count(const std::string& topic, const std::string& reason);
  void expect(bool holds, const std::string& rule);

  Random random;
  Scheduler scheduler;
  Tasks tasks{scheduler, nullptr};
  Counters counters;
  Findings findings;
  Names names;
  Weather weather;
  std::vector<Machine*> machines;

  std::vector<std::string> join;  // --join, the same at all hosts
  bool needs_certificates = false;
  bool takes_any_address = false;
  bool reuses_addresses = false;
  std::vector<Address> free_addresses;
  Address last_address = 0;
  TimePoint last_arrival;  // of all that send() has got
};

}  // namespace rkv::sim::joins
