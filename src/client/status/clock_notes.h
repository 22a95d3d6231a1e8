#pragma once

#include <string>
#include <vector>

#include "client/core/cluster_verdict.h"

namespace rkv::client {

// Adds a sentence without its full stop, if a replica's clock is more than kClockSkewMaxS away from
// the median. Pure.
void add_clock_warning(const std::vector<StatusRow>& rows, std::vector<std::string>& warnings);

}  // namespace rkv::client
