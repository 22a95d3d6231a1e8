#pragma once

#include <cstdint>

#include "sim/seed_runs.h"

namespace rkv::sim::joins {

// Simulates hosts that all run with --name and --join (src/server/joining/PROTOCOL.txt). judge.h
// has the invariants.
//
// Real: the rules (Applicant, join_by_name, check_name), and in each replica Paxos, Manager,
// Admission, Membership, LogChanges and Editor, on the log and the store of the cluster simulator.
//
// Modelled: the names, the certificates and the calls (world.h), the data directory and the loop
// around Applicant (machine.h), and the look-ups of a member and the transfer of a state
// (replica_process.h). A certificate counts only in a JOIN. No cluster has a replicas file.
//
// A run has faults at first:
//   - Hosts crash, also at each step of the rules. They lose disks, pause and are cut off.
//   - GREET and JOIN, and their answers, are lost, late or repeated.
//   - Names are late, stale or fail. Hosts get new addresses, also those that others have had.
//   - A second host has the name of another. A stranger claims one. A guest is outside of --join.
//   - A host has a wrong certificate or none, another --name, or the replica of a fresh package.
//   - An admin adds, replaces and removes members.
//   - --init runs never, at one host or at two at once, and again later.
//
// Then the faults end, and an operator does what PROTOCOL.txt leaves to a person. If a majority of
// the voters has kept its disks, all hosts must vote and have every acknowledged write.
Findings run_joins(std::uint64_t seed, bool wants_transcript);

}  // namespace rkv::sim::joins
