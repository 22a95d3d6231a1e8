#pragma once

#include <string>
#include <vector>

#include "options.h"
#include "table_text.h"

namespace rkv::bench {

extern const Section kTlsSection;

// They stand where other tables have their systems.
std::vector<std::string> tls_columns();

// Measures a cluster with TLS and access rules beside one without. Prints each line as it comes.
// `folder` exists; the clusters have their data there. Needs the command openssl.
std::vector<TableLine> measure_tls(const Options& options, const std::string& folder);

}  // namespace rkv::bench
