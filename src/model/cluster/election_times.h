#pragma once

#include <cstdint>

namespace rkv {

// The defaults of rkvd's options for elections, and the rule between them. rkv needs them for the
// command that starts a new member.
constexpr std::uint32_t kDefaultHeartbeatMs = 20;
constexpr std::uint32_t kDefaultElectionMs = 150;
constexpr std::uint32_t kDefaultRequestTimeoutMs = 5000;  // at least --election-ms
constexpr std::uint32_t kHeartbeatsPerElection = 3;       // at least

// The counter of STATUS that has --election-ms; under paxos only.
constexpr const char* kElectionCounter = "election_ms";
// The one that has the round trip to the nearest quorum, rounded up; 0: it is not known.
constexpr const char* kQuorumRoundTripCounter = "quorum_round_trip_ms";

}  // namespace rkv
