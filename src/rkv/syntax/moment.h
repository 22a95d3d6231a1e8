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

// Reads a revision (1041), an age (1h30m, 10 minutes ago), a day (2026-03-01, today, yesterday), a
// time (14:05, 14:05:30), both (also as in RFC 3339), or @SECONDS since 1970. A day alone means its
// beginning. A time without a zone is local; a zone is Z, UTC, an offset, or a name of the local
// zone. kInvalid, with what the text must be. So is a local time that a change of the clocks has
// skipped or repeated, and any local time if TZ names a zone that this host lacks.
Result<Moment> parse_moment(std::string_view text, std::time_t now);

// A local time with its offset, which parse_moment() reads: "2026-03-01T14:05:30+01:00".
std::string time_text(std::uint64_t since_1970_s);

}  // namespace rkv::cli
