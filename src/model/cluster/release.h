#pragma once

#include <cstdint>

namespace rkv {

// A release as a number, which grows. On the wire it is the sum of the release's KV_FEATURE_* bits
// (kv.x). Each release has all bits of the one before, so comparing the numbers is enough.
using Release = std::uint64_t;

constexpr Release kRelease050 = (Release{1} << 20) - 1;  // the oldest one that may be a peer
constexpr Release kRelease060 = (Release{1} << 21) - 1;
constexpr Release kOwnRelease = kRelease060;

// The level of a cluster says which commands and formats it may use. It only rises, and a release
// whose number is lower refuses the data. Levels are stored, so their numbers never change.
using Level = std::uint64_t;

constexpr Level kLevelOfLeases = 8;  // stored data may still have this level, or 0
constexpr Level kLevel050 = 72;      // also large keys and values, and a limit of size
constexpr Level kLevel060 = kRelease060;

}  // namespace rkv
