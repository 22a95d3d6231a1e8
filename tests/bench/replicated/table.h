#pragma once

#include <string>
#include <vector>

#include "options.h"
#include "table_text.h"

namespace rkv::bench {

extern const Section kRatesSection;

// Measures rkv and other systems, with three replicas each, and prints each line as it comes.
// `folder` exists; the clusters have their data there.
std::vector<TableLine> measure_table(const Options& options, const std::string& folder);

}  // namespace rkv::bench
