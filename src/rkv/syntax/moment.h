#pragma once

#include <cstdint>
#include <ctime>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv::cli {

// A point in the history, as --at and --since name it.
struct Moment {
  enum class Kind { kRevision, kTime, kAge };

  Kind kind = Kind::kRevision;
  std::uint64_t number = 0;  // the revision, from 1; seconds since 1970; seconds before now

  bool operator==(const Moment&) const = default;
};

// Reads a revision (1041), an age (10m, 1h30m), a time of the day of `now` (14:05, 14:05:30), a
// date with a time (2026-03-01 14:05, or as in RFC 3339), or @SECONDS since 1970. A time without Z,
// UTC or an offset is local. kInvalid, with what the text must be, also for a local time that a
// change of the clocks has skipped or repeated.
Result<Moment> parse_moment(std::string_view text, std::time_t now);

// A local time with its offset, which parse_moment() reads: "2026-03-01T14:05:30+01:00".
std::string time_text(std::uint64_t since_1970_s);

}  // namespace rkv::cli
