#pragma once

#include <cstdint>
#include <string>

namespace rkv {

// What a release can do beyond 0.1.0, as bits: KV_FEATURE_* in kv.x. A bit never changes its
// meaning. Nobody sends a server what it has not named.
using Features = std::uint64_t;

constexpr Features kFeatureFeatures = 1;        // it names its features
constexpr Features kFeatureStateChanges = 2;    // a new replica catches up before writes pause
constexpr Features kFeatureWatch = 4;           // WATCH, and reads at a revision
constexpr Features kFeatureLeases = 8;          // leases and COMPACT: new commands and records
constexpr Features kFeatureAccess = 16;         // WHOAMI and HEALTH
constexpr Features kFeatureReport = 32;         // it tells its peers what the status page shows
constexpr Features kFeatureLarge = 64;          // kLargeBounds, the limit of size, and CANCEL
constexpr Features kFeatureRecent = 128;        // RECENT and PEER_RECENT
constexpr Features kFeatureTrace = 256;         // TRACE
constexpr Features kFeatureLeaseTtl = 512;      // LEASE_READ of a TTL alone
constexpr Features kFeatureNotes = 1024;        // NOTES and PEER_NOTES
constexpr Features kFeatureRestore = 2048;      // RESTORE and PEER_RESTORE
constexpr Features kFeatureCounts = 4096;       // RANGE counts a whole range
constexpr Features kFeatureUndo = 8192;         // TIMES, PURGE, and reads behind a compaction
constexpr Features kFeatureLineage = 16384;     // LINEAGE and PEER_LINEAGE
constexpr Features kFeatureManyTtls = 32768;    // LEASE_READ of the TTLs of many leases
constexpr Features kFeatureReplaced = 65536;    // a WATCH of the replaced entries of one state
constexpr Features kFeatureRoom = 131072;       // TIMES tells the room of the history
constexpr Features kFeatureHostNames = 262144;  // GREET, and JOIN with a name
constexpr Features kFeatureSteps = 524288;      // WATCH names the step of each event
constexpr Features kFeatureVersions = 1048576;  // RESTORE keeps versions; case 1 of LINEAGE

// Those of this program.
constexpr Features kOwnFeatures =
    kFeatureFeatures | kFeatureStateChanges | kFeatureWatch | kFeatureLeases | kFeatureAccess |
    kFeatureReport | kFeatureLarge | kFeatureRecent | kFeatureTrace | kFeatureLeaseTtl |
    kFeatureNotes | kFeatureRestore | kFeatureCounts | kFeatureUndo | kFeatureLineage |
    kFeatureManyTtls | kFeatureReplaced | kFeatureRoom | kFeatureHostNames | kFeatureSteps |
    kFeatureVersions;

// The counters of STATUS with the features of a server, and with those that it shares with all its
// peers.
constexpr const char* kFeaturesCounter = "features";
constexpr const char* kClusterFeaturesCounter = "cluster_features";

// The counter with the features that a program needs to open the directory of a paxos replica.
constexpr const char* kLevelCounter = "level";

// The counters with the size of the data, and with its limit or 0: LIMIT in kv.x.
constexpr const char* kSizeCounter = "size_bytes";
constexpr const char* kSizeLimitCounter = "size_limit_bytes";

// The counters with the oldest revision that `rkv undo` can take back, and with its age.
constexpr const char* kKeptOldestCounter = "history_kept_oldest";
constexpr const char* kKeptAgeCounter = "history_kept_age_ms";

// The counter with the time of day, in seconds since 1970.
constexpr const char* kClockCounter = "clock_seconds";

// The counters of the cache: its bytes, its reads from disk, and their milliseconds.
constexpr const char* kCacheCounter = "cache_bytes";
constexpr const char* kCacheMissesCounter = "cache_misses";
constexpr const char* kCacheMissTimeCounter = "cache_miss_ms";

// The names with ", " between them, or "none". A feature of a later release reads "bit 7".
std::string names_of_features(Features features);

}  // namespace rkv
