#pragma once

#include <string>

#include "options.h"

namespace rkv::bench {

// Compares the programs of this build with those of Options::beside, and prints a table for each of
// Options::parts. `folder` exists; the clusters have their data there.
void measure_beside(const Options& options, const std::string& folder);

}  // namespace rkv::bench
