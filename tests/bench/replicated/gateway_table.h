#pragma once

#include <string>
#include <vector>

#include "options.h"
#include "table_text.h"

namespace rkv::bench {

extern const Section kGatewaySection;

// Ends the bench unless there is an rkv-etcd in the folder of rkvd.
void check_has_gateway(const Options& options);

// Measures one client of etcd's API against rkv-etcd, and against etcd if that is one of the
// systems. Prints each line as it comes. `folder` exists; the clusters have their data there.
std::vector<TableLine> measure_gateway(const Options& options, const std::string& folder);

}  // namespace rkv::bench
