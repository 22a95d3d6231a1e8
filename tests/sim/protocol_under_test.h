#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "model/cluster/member_list.h"
#include "replication/protocol/protocol.h"
#include "sim/schedule.h"

namespace rkv::sim {

enum class Replication { kPaxos, kTwoPc, kForward };

// The state of a protocol that the invariants need.
struct View {
  bool leading = false;
  Position applied = 0;
  Position truncated = 0;    // it cannot send others the values chosen up to here
  TimePoint lease_until;     // on its own clock
  std::uint64_t open = 0;    // transactions that have not ended at this replica
  bool needs_state = false;  // it has missed writes that no log has any more
  std::uint64_t round = 0;   // of the leader's ballot
};

// A replication protocol as simulations see it.
struct ProtocolUnderTest {
  struct Start {
    ReplicaId self;
    std::vector<ReplicaId> replicas;  // all of the cluster
    std::uint64_t seed = 0;           // different at each start
    std::uint64_t kept_slots = 0;     // chosen slots kept for lagging replicas; 0: the default
    MembersAt members = {};           // of the state
    // It has rkvd's limits and times. Otherwise they are drawn, and too small for a slow terrain.
    bool has_defaults = false;
  };

  std::string_view name;
  Replication replication = Replication::kPaxos;
  std::function<std::unique_ptr<protocol::Protocol>(const Start& start)> make;
  // The view of a protocol object that `make` has created; null if the protocol has none.
  std::function<View(const protocol::Protocol& protocol)> view;
};

// The protocol to simulate by default.
constexpr const char* kDefaultProtocol = "paxos";

// The index of the proposer among the roles of paxos.
constexpr std::size_t kProposerRole = 1;

// The shortest time that replicas of two-phase commit wait before they abort a write.
constexpr Duration kVoteTimeoutMin = milliseconds(200);

// Finds a protocol by its name in --replication; nothing if it does not exist or cannot be
// simulated.
std::optional<ProtocolUnderTest> find_protocol(std::string_view name);

// Removes steps from schedules that make no sense for this protocol.
void prepare_schedule(const ProtocolUnderTest& protocol, ScheduleOptions& schedule);

}  // namespace rkv::sim
