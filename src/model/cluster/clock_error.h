#pragma once

#include <cstdint>

#include "base/time.h"

namespace rkv {

// A clock may run a twelfth too fast or too slow for a while, because chrony corrects clocks at up
// to that rate. Leases and bounds on the age of a read allow for this error.

// The least time that passes on any clock during the true time `span`.
constexpr Duration by_slow_clock(Duration span) { return span / 12 * 11; }
// The most time that passes on any clock during the true time `span`.
constexpr Duration by_fast_clock(Duration span) { return span + span / 12 + Duration{1}; }

// Two times of day agree if they differ by no more than this. A larger step of a clock is a jump.
constexpr std::uint64_t kClockSkewMaxS = 5;

}  // namespace rkv
