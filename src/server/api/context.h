#pragma once

#include <cstdint>
#include <random>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "os/net/event_loop.h"
#include "server/api/audit_log.h"
#include "server/api/authorizer.h"
#include "server/api/backend.h"
#include "server/api/debug_log.h"
#include "server/api/latency_meter.h"
#include "server/api/rules.h"

namespace rkv::api {

// What the parts of Requests share. Requests owns it. For the loop's thread.
struct Context {
  const Cluster& cluster;
  Backend& backend;
  net::EventLoop& loop;
  Logger& logger;
  const Rules rules{cluster, backend};
  Authorizer authorizer{cluster};
  AuditLog audit{authorizer, loop, logger};
  const DebugLog debug{loop, logger};
  LatencyMeter latency{loop};

  // Asks the authorizer, and logs a refusal. kDenied.
  Status authorize(const Caller& caller, const access::Needs& needs) {
    Status status = authorizer.check(caller, needs);
    return status.ok() ? status : audit.denied(caller.address, std::move(status));
  }
};

// A seed that no client can guess.
inline std::uint64_t draw_seed() {
  std::random_device device;
  return std::uint64_t{device()} << 32U | device();
}

}  // namespace rkv::api
