#pragma once

#include <string>
#include <vector>

#include "net/tls_context.h"
#include "rkv/admin/status_report.h"

namespace rkv::cli {

// Lines for `rkv status`: certificates that expire soon, access rules that differ, and connections
// without TLS at ports that offer it. `own` is that of this client, or null.
std::string describe_security(const std::vector<StatusRow>& rows, const net::TlsContext* own);

}  // namespace rkv::cli
