#pragma once

#include <vector>

#include "base/status.h"
#include "rkv/history/cluster_history.h"
#include "rkv/io/session.h"

namespace rkv::cli {

// `rkv undo` without a revision: prints the latest deletes of these ranges, each with its command.
Status list_deletes(const Options& options, const Session& session, ClusterHistory& history,
                    const std::vector<client::Range>& ranges);

}  // namespace rkv::cli
