#pragma once

// The names of the counters of STATUS that rkvd sets and rkv's own clients read.

namespace rkv {

// The release of a server, and the lowest one among it and its peers: release.h.
constexpr const char* kFeaturesCounter = "features";
constexpr const char* kClusterFeaturesCounter = "cluster_features";

// The counter with the level of a replica's data directory.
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

}  // namespace rkv
