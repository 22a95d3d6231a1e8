#pragma once

#include "base/time.h"

namespace rkv {

// The counters of STATUS that say how the writes of a server's clients end. The server has them
// from api::WriteWatch, and `rkv status` reads them. Answers over UDP lack them.
inline constexpr const char* kWritesWorkedCounter = "writes_worked";
inline constexpr const char* kWriteWorkedAgeCounter = "write_worked_age_ms";
inline constexpr const char* kWriteTroubleAgeCounter = "write_trouble_age_ms";

// A write that ended longer ago says nothing about the present.
inline constexpr Duration kWriteAgeMax = seconds(10);

}  // namespace rkv
