#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <type_traits>

#include "sim/partition.h"

namespace rkv::sim {

// Counts events of one run, or of many.
struct Counters {
  // Faults.
  std::uint64_t crashes = 0;
  std::uint64_t restarts = 0;
  std::uint64_t pauses = 0;
  std::array<std::uint64_t, kPartitions> partitions{};
  std::uint64_t link_clogs = 0;
  std::uint64_t network_changes = 0;  // changes of loss, delay, order or duplicates
  std::uint64_t wrong_hints = 0;
  std::uint64_t messages_lost = 0;
  std::uint64_t messages_duplicated = 0;
  std::uint64_t messages_reordered = 0;
  std::uint64_t replies_lost = 0;  // replies to clients
  std::uint64_t sync_stalls = 0;
  std::uint64_t slow_disks = 0;
  std::uint64_t disk_errors = 0;
  std::uint64_t full_disks = 0;
  std::uint64_t member_changes = 0;     // proposed
  std::uint64_t members_left = 0;       // replicas that were removed, under 2pc and forward
  std::uint64_t coordinators_lost = 0;  // for good, while all others were in doubt about a write
  std::uint64_t members_joined = 0;     // new replicas that got their vote, there too
  std::uint64_t rotten_logs = 0;
  std::uint64_t batches_lost = 0;  // batches that were not synced when their replica crashed
  std::uint64_t clock_changes = 0;
  std::uint64_t role_failures = 0;
  std::uint64_t lost_disks = 0;
  std::uint64_t old_copies = 0;   // times that a replica was started from an old copy
  std::uint64_t wrong_files = 0;  // replicas files that were wrong

  // Events in the replicas.
  std::uint64_t messages = 0;
  std::uint64_t elections = 0;  // ballots at which a value was proposed
  std::uint64_t slots_chosen = 0;
  std::uint64_t transactions = 0;  // transactions that were begun
  std::uint64_t commits = 0;       // transactions that were committed
  std::uint64_t aborts = 0;        // transactions that were reported as aborted
  std::uint64_t conflicts = 0;     // votes against a younger write
  std::uint64_t doubts_ended_by_coordinator = 0;
  std::uint64_t doubts_ended_by_peers = 0;
  std::uint64_t syncs = 0;
  std::uint64_t states_lost = 0;       // that were damaged
  std::uint64_t states_received = 0;   // whole states that a replica got from another one
  std::uint64_t values_read_back = 0;  // from old logs, and compared with the chosen ones
  std::uint64_t reads_failed = 0;      // of states
  std::uint64_t broken = 0;            // replicas whose log could not be opened any more

  // Events in the clients.
  std::uint64_t operations = 0;  // operations that were begun
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;   // operations that certainly had no effect
  std::uint64_t unknown = 0;  // writes that may have taken effect, or still may
  std::uint64_t attempts = 0;
  std::uint64_t sessions = 0;         // sessions that were begun
  std::uint64_t epochs = 0;           // the highest epoch of a run
  std::uint64_t expired_answers = 0;  // answers that a write is too old for its outcome to be known
  std::uint64_t full_answers = 0;     // answers that there is no room to remember a write
  std::uint64_t pages = 0;            // pages of listings

  // History and leases.
  std::uint64_t watch_events = 0;     // that were compared with the model
  std::uint64_t split_revisions = 0;  // answers that end within a revision
  std::uint64_t watches_gone = 0;
  std::uint64_t past_pages = 0;  // pages at a revision
  std::uint64_t past_pages_gone = 0;
  std::uint64_t grants = 0;
  std::uint64_t renewals = 0;
  std::uint64_t expiries = 0;
  std::uint64_t void_expiries = 0;             // a renewal came first
  std::uint64_t expired_despite_moves = 0;     // runs in which leases ended while the lead moved
  std::uint64_t expired_despite_restarts = 0;  // the same while all replicas restarted

  // Checks of progress, and what they count.
  std::uint64_t slow_terrains = 0;
  std::uint64_t recoveries = 0;
  std::uint64_t steady_trials = 0;
  std::uint64_t onsets = 0;
  std::uint64_t failovers = 0;
  std::uint64_t pause_trials = 0;
  std::uint64_t copy_trials = 0;
  std::uint64_t leaders = 0;  // ballots at which a majority has followed a leader
  std::uint64_t suspicions = 0;
  std::uint64_t peer_timeouts = 0;

  // Number of faults that a schedule caused.
  std::uint64_t faults() const {
    std::uint64_t sum = crashes + pauses + link_clogs + network_changes + wrong_hints +
                        sync_stalls + slow_disks + disk_errors + full_disks + member_changes +
                        rotten_logs + clock_changes + role_failures + lost_disks + old_copies +
                        wrong_files;
    for (const std::uint64_t count : partitions) sum += count;
    return sum;
  }
};
static_assert(sizeof(Counters) % sizeof(std::uint64_t) == 0);

// Adds the counters of another run.
inline void add(Counters& sum, const Counters& other) {
  static_assert(std::is_trivially_copyable_v<Counters>);
  constexpr std::size_t kWords = sizeof(Counters) / sizeof(std::uint64_t);
  std::array<std::uint64_t, kWords> a;
  std::array<std::uint64_t, kWords> b;
  std::memcpy(a.data(), &sum, sizeof(Counters));
  std::memcpy(b.data(), &other, sizeof(Counters));
  for (std::size_t i = 0; i < kWords; ++i) a[i] += b[i];
  std::memcpy(static_cast<void*>(&sum), a.data(), sizeof(Counters));
}

}  // namespace rkv::sim
