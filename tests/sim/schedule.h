#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"

namespace rkv::sim {

// The steps of a schedule: faults of a simulated cluster, and operations of its clients. Replicas
// and clients are given by index.
enum class StepKind : std::uint32_t {
  kPut,  // client a puts key b, asking replica c first
  kGet,  // the same
  kDel,  // the same
  // More operations of clients. a and c are as above; everything else is drawn from b (see
  // Workload).
  kPutIf,          // a put with a condition
  kDelIf,          // a del with a condition
  kIncr,           // adds to a counter
  kAppend,         // appends to a value
  kTransfer,       // moves an amount from one account to another
  kTransact,       // a transaction over some keys
  kBulk,           // a transaction that removes ranges and compares revisions
  kGetMany,        // reads several keys, with any consistency
  kSequentialGet,  // reads one key, with sequential consistency
  kEventualGet,    // reads one key, with eventual consistency
  kList,           // lists a range, page by page
  kCrash,          // replica a, for b ms
  kCrashAll,       // every replica, each for up to b ms
  kPause,          // replica a, for b ms
  kPartition,      // partition of shape a; the part of each replica is drawn from b
  kHeal,           // heals all links
  kClog,           // the link from a to b is slower by c ms, for a second
  kLoss,           // from now on a of a thousand messages are lost
  kDuplicates,     // from now on a of a thousand messages arrive twice
  kReordering,     // from now on a of a thousand messages may overtake others
  kDelay,          // from now on messages take a us more, on average
  kWrongHint,      // replica a is told that b is up when it is down, or the other way round
  kReplyLoss,      // from now on a of a thousand replies to clients are lost
  kSyncStall,      // the disk of replica a stands still for b ms
  kSyncTime,       // from now on a sync of the disk of replica a takes b us, on average
  kDiskError,      // the next sync of replica a fails
  kDiskFull,       // the disk of replica a is full if b is not 0, else it has room again
  kRot,            // replica a crashes, its log is damaged, and it restarts after b ms
  kDrift,          // from now on the clock of replica a is b - kDriftBias millionths too fast
  kStopRole,       // role b of replica a stops, for c ms
  kDiskRate,       // from now on the disk of replica a writes b bytes a second; 0: no limit
  kLoseDisk,       // replica a crashes, and restarts with a new disk after b ms
  kCopyDisk,       // the disk of replica a is copied, for kPutBack
  kPutBack,        // replica a crashes, and restarts with that copy after b ms
  kReplicasFile,   // replica a restarts, and its replicas file lacks b; b = a: it lacks none
  kMembers,        // replica a proposes another member list, drawn from b. Under 2pc and forward b
                   // is a MemberChange
  kLoseState,      // replica a crashes, and restarts after b ms with its log, without its state
  kUnreachable,  // replica a can call the others, but they cannot call it, if b is not 0; else they
                 // can again
};
constexpr std::size_t kStepKinds = static_cast<std::size_t>(StepKind::kUnreachable) + 1;

// What an operator does with replica a, under 2pc and forward.
enum class MemberChange : std::uint32_t {
  kLeaves,
  kIsLost,   // and leaves
  kJoins,    // the last replica, which is no member at the start of such a schedule
  kMoves,    // to another host
  kMistake,  // a command with a wrong id or address
  // Two changes with crashes at their worst moments.
  kIsLostAndOtherMoves,   // another member crashes before it hears of the removal, and is moved
  kJoinsAndDriverIsLost,  // only the new replica hears of its vote, and then it hangs
};
inline bool brings_newcomer(MemberChange change) {
  return change == MemberChange::kJoins || change == MemberChange::kJoinsAndDriverIsLost;
}

constexpr std::uint32_t kDriftBias = 1'000'000;

std::string_view to_string(StepKind kind);
inline bool is_operation(StepKind kind) { return kind <= StepKind::kList; }

struct Step {
  TimePoint at;
  StepKind kind = StepKind::kPut;
  std::uint32_t a = 0;
  std::uint32_t b = 0;
  std::uint32_t c = 0;
};

// One readable line: "1.250000 crash 2 500".
std::string to_string(const Step& step);

// All steps, in order of time. Random faults of the network and the disks are not in it.
using Schedule = std::vector<Step>;

// Options for the steps of a schedule.
struct ScheduleOptions {
  std::size_t replicas = 3;
  std::size_t clients = 6;
  Duration length = seconds(60);
  // Whether there are faults. Each kind of fault is used in a seed with probability 1/2.
  bool faults = true;
  bool has_log = true;  // whether they include faults of the log's disk and of roles
  bool rot = true;
  // In one of this many seeds disks are lost, or replaced by old copies. 0: in none.
  std::uint64_t lost_disks_every = 5;
  bool has_transactions = true;  // whether clients have operations other than put, get and del
  bool has_total_order = true;   // whether some of them need one order of all writes
  bool has_members = false;      // whether replicas can propose other members
  // In one of this many seeds members leave or join, unless disks are lost. 0: in none.
  std::uint64_t changes_every = 0;
  // Operations in a second, between these two.
  double operations_min = 25;
  double operations_max = 60;
};

// The schedule of a seed: operations of clients on a few keys, and at least 20 faults.
Schedule make_schedule(std::uint64_t seed, const ScheduleOptions& options);

}  // namespace rkv::sim
