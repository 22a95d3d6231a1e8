#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "sim/draw.h"
#include "sim/invariants.h"
#include "sim/network.h"
#include "sim/replica.h"
#include "sim/seed_runs.h"
#include "sim/tasks.h"
#include "sim/violation.h"

namespace rkv::sim::patience {

// A cluster with rkvd's limits and times, under all invariants of its protocol. An odd seed has
// paxos, and an even one 2pc.
struct World {
  // Counts the bytes between the replicas.
  struct Watcher final : MessageWatcher {
    explicit Watcher(Invariants& shown) : invariants(shown) {}
    void sending(ReplicaId from, ReplicaId to, const protocol::Message& message) override;
    void answering(ReplicaId from, ReplicaId to, const protocol::Message& request,
                   const protocol::Message& answer) override;

    Invariants& invariants;
    std::uint64_t bytes = 0;
  };

  World(std::uint64_t seed, bool wants_transcript);

  // Starts the replicas, and waits until they serve.
  void start(const Terrain& terrain);
  void pass(Duration time);
  // Reports a violation if that takes over a minute.
  void await(std::string_view what, const std::function<bool()>& is_done);
  // At the first replica, with retries.
  kv::Applied write(const kv::Command& command);
  void expect(bool holds, std::string_view rule, const std::string& seen);

  TimePoint now() const { return scheduler.now(); }
  bool has_leader() const { return protocol.replication == Replication::kPaxos; }
  bool chance(double probability) { return draw_chance(random, probability); }

  Random random;
  Scheduler scheduler;
  Tasks tasks{scheduler, nullptr};
  Counters counters;
  Violation violation;
  Findings findings;
  const ProtocolUnderTest protocol;
  const std::size_t size;  // of the cluster
  const std::unique_ptr<Invariants> invariants;
  Watcher wire{*invariants};
  Network network;
  std::deque<Replica> replicas;
  std::deque<Tasks> at_replica;  // they wait while it is paused
  // What a replica answers to each put in place of running it, as with other access rules.
  std::map<std::size_t, StatusCode> refusals;
  std::map<std::string, std::map<std::uint64_t, OperationId>> ids;  // of the puts of each key
  std::map<std::size_t, kv::Command> puts;  // by the size of the value, to spare its copies
};

}  // namespace rkv::sim::patience
