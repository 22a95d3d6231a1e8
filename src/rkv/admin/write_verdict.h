#pragma once

#include <string>
#include <vector>

#include "base/status.h"
#include "rkv/admin/status_report.h"

namespace rkv::cli {

// The first line of `rkv status`. `read` is the result of a linearizable read. The line says that
// writes work only if a replica has just seen one work, and none reports anything against it.
std::string state_in_words(const std::vector<StatusRow>& rows, const Status& read);

// Why puts are refused for a full disk, as the replicas report it; empty if they do not.
std::string why_no_room(const std::vector<StatusRow>& rows);

}  // namespace rkv::cli
