#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"

namespace rkv {

// Reads a time as people type it: "500ms", "1.5h", "1h30m", "2 days" or "1w". A plain number counts
// in `plain_unit`, and is refused if that is 0. Nothing if the text is no time from 0 to 200 years.
std::optional<Duration> parse_duration(std::string_view text, Duration plain_unit = seconds(1));

// In one unit, such as "90 s" or "3 d".
std::string rough_age(std::uint64_t age_s);

}  // namespace rkv
