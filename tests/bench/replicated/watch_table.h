#pragma once

#include <string>
#include <vector>

#include "options.h"
#include "table_text.h"

namespace rkv::bench {

extern const Section kWatchesSection;

// Measures watches and leases, with three replicas for each system, and prints each line as it
// comes. The systems are rkv, and perhaps etcd. `folder` exists; the clusters have their data
// there.
std::vector<TableLine> measure_watches(const Options& options, const std::string& folder);

}  // namespace rkv::bench
