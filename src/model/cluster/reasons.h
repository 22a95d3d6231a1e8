#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"

namespace rkv {

// kv.x carries a reason, but no cause. So a client learns these causes from the words of a server,
// in a refusal or in the problem of STATUS. Released programs send these words and look for them:
// they must not change.

constexpr const char* kIsNearlyFull = "is nearly full";
constexpr const char* kNoMajorityHasRoom = "no majority of the replicas has room for writes";
constexpr const char* kDiskIsNearlyFull =
    "the disk has less than 64 MiB free: only deletes are taken, and below 32 MiB nothing";
constexpr const char* kMemoryIsNearlyFull =
    "is nearly full: delete keys, or raise rkvd --memory-mb";
constexpr const char* kRedisTakesNoPuts = "Redis takes no puts";

// The problem of a member during the switch of a restore begins so.
constexpr const char* kHoldsForRestore = "it holds for a restore";
// A problem that begins so says nothing about writes.
constexpr const char* kFileWasRemoved = "another program has removed ";

// The problem of a replica that has less than its reserve. `df` may show far more than 64 MiB.
inline std::string full_disk_problem() {
  return std::string(kDiskIsNearlyFull) + " (room for unsaved writes and merges counts as used)";
}

// Why a write is refused.
inline std::string full_disk_of(ReplicaId replica) {
  return "the disk of replica " + std::to_string(replica.value) + " " + kIsNearlyFull;
}

// Why a put is refused under 2pc and forward, which keep all keys in memory. It is also the problem
// of that replica.
inline std::string full_memory_of(ReplicaId replica) {
  return "the memory of replica " + std::to_string(replica.value) + " " + kMemoryIsNearlyFull;
}

// The cause of a refusal by a server.
inline Cause cause_of_refusal(std::string_view reason) {
  const bool is_full = reason.contains(kIsNearlyFull) || reason.contains(kNoMajorityHasRoom);
  return is_full ? Cause::kDiskFull : Cause::kOther;
}

// The cause of the problem that a server reports of itself. The problem may also quote the refusal
// of a past write, which says nothing about the present.
inline Cause cause_of_problem(std::string_view problem) {
  if (problem.contains(kDiskIsNearlyFull)) return Cause::kDiskFull;
  if (problem.starts_with("the memory of replica ") && problem.contains(kMemoryIsNearlyFull)) {
    return Cause::kMemoryFull;
  }
  const bool is_redis = problem.contains(kRedisTakesNoPuts);
  return is_redis ? Cause::kRedisTakesNoPuts : Cause::kOther;
}

}  // namespace rkv
