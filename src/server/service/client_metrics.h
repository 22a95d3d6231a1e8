#pragma once

#include "base/metrics.h"
#include "rpc/server.h"
#include "server/api/requests.h"

namespace rkv::service {

// Adds what every server reports: of its client port, of its backend, how its writes end, and why
// it does not serve. The server and `requests` must live as long as the registry is read.
void add_client_metrics(const rpc::Server& server, const api::Requests& requests, Metrics& metrics);

// Adds the metrics of watches, leases and the history. Both must outlive the registry's use.
void add_coordination_metrics(const replica::Manager& manager, Metrics& metrics);
// Adds those of the access rules, which there must be.
void add_access_metrics(const api::Requests& requests, Metrics& metrics);

}  // namespace rkv::service
