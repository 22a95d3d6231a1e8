#include "sim/patience/world.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "sim/message_size.h"

namespace rkv::sim::patience {
namespace {

ProtocolUnderTest protocol_of(std::uint64_t seed) {
  return find_protocol(seed % 2 == 1 ? "paxos" : "2pc").value_or(ProtocolUnderTest());
}

Facts facts_of(const World& world) {
  return {[&world](ReplicaId id) { return world.replicas[id.value - 1].incarnation(); },
          [&world](ReplicaId id) { return world.replicas[id.value - 1].saved_once(); },
          [](ReplicaId /*id*/) { return false; },
          {}};
}

}  // namespace

void World::Watcher::sending(ReplicaId from, ReplicaId to, const protocol::Message& message) {
  bytes += message_size(message);
  if (message.tag() < kMeetingTag) invariants.sending(from, to, message);
}

void World::Watcher::answering(ReplicaId from, ReplicaId to, const protocol::Message& request,
                               const protocol::Message& answer) {
  bytes += message_size(answer);
  if (answer.tag() < kMeetingTag) invariants.answering(from, to, request, answer);
}

World::World(std::uint64_t seed, bool wants_transcript)
    : random(seed),
      protocol(protocol_of(seed)),
      size(chance(0.2) ? 5 : 3),
      invariants(make_invariants(protocol.replication, size, facts_of(*this), violation)),
      network(scheduler, random.next(), counters, &wire, {}) {
  scheduler.set_transcript(wants_transcript);
  std::vector<ReplicaId> members;
  admission::Record record;
  record.is_founded = true;
  for (std::uint32_t id = 1; id <= size; ++id) {
    members.push_back({id});
    record.disks[{id}].bytes[0] = static_cast<std::uint8_t>(id);
  }
  for (const ReplicaId id : members) {
    record.disk = record.disks[id];
    Replica& replica =
        replicas.emplace_back(Replica::Options{{id, members, random.next(), 0, {}, true},
                                               protocol,
                                               {},
                                               LogKind::kFast,
                                               TimePoint() + seconds(id.value),
                                               record,
                                               false},
                              Replica::World{scheduler, network, counters, *invariants,
                                             [](Position /*above*/) { return nullptr; }},
                              [](ReplicaId /*stopped*/) {});
    at_replica.emplace_back(scheduler, &replica);
  }
}

void World::start(const Terrain& terrain) {
  scheduler.trace("{} replicas of {}, with {}", size, protocol.name, terrain.to_string());
  network.set_terrain(terrain);
  for (std::size_t i = 0; i < size; ++i) {
    replicas[i].log().set_least_sync_time(terrain.syncs[i]);
    replicas[i].start();
  }
  await("the start", [this] { return std::ranges::all_of(replicas, &Replica::serves_clients); });
  write({kv::Command::Kind::kPut, {}, "first", "v"});
  pass(seconds(1) + terrain.time_for(4, 4, 0));
}

void World::pass(Duration time) {
  const TimePoint end = now() + time;
  tasks.after(time, [] {});
  while (scheduler.next_time() <= end) scheduler.run_next();
}

void World::await(std::string_view what, const std::function<bool()>& is_done) {
  const TimePoint end = now() + seconds(60);
  while (!is_done() && now() < end) scheduler.run_next();
  expect(is_done(), "all work ends", fmt::format("not {}", what));
}

kv::Applied World::write(const kv::Command& command) {
  for (int attempt = 0; attempt < 100; ++attempt) {
    const auto result = std::make_shared<std::optional<replica::WriteResult>>();
    replicas.front().manager().write(command, [result](const auto& it) { *result = it; });
    await("a write", [&result] { return result->has_value(); });
    if (const auto& ended = *result; ended && ended->status.ok()) return ended->applied;
    pass(milliseconds(200));
  }
  expect(false, "all work ends", "the cluster takes no write");
  return {};
}

void World::expect(bool holds, std::string_view rule, const std::string& seen) {
  if (holds) return;
  findings.violations.try_emplace(
      std::string(rule), fmt::format("{}; {} replicas of {}, {}", seen, size, protocol.name,
                                     network.terrain().to_string()));
}

}  // namespace rkv::sim::patience
