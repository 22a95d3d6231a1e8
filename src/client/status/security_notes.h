#pragma once

#include <string>
#include <vector>

#include "client/core/cluster_verdict.h"
#include "os/net/tls_context.h"

namespace rkv::client {

// Lines for people: certificates that expire soon, failed reloads, access rules that differ, and
// connections without TLS at ports that offer it. `own` is that of this client, or null.
std::string describe_security(const std::vector<StatusRow>& rows, const net::TlsContext* own);

}  // namespace rkv::client
