#pragma once

#include <vector>

#include "base/json.h"
#include "client/core/cluster_verdict.h"

namespace rkv::cli {

// The output of `rkv status -w json`: a list with an object for each row, in their order.
Json status_json(const std::vector<client::StatusRow>& rows, bool with_hash);

}  // namespace rkv::cli
