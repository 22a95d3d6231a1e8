#pragma once

#include <algorithm>

#include "base/time.h"
#include "client/core/client_options.h"

namespace rkv::client {

// When the holder of a lease renews it. The lease counts from the first copy of a renewal, because
// that one may have run. So it lives while a write takes at most a quarter of its TTL.

constexpr Duration kHolderPause = milliseconds(100);  // after a failure
constexpr Duration kRenewalTimeoutMax = seconds(60);  // a long lease gets many tries

// `sent`: when the last successful renewal began.
constexpr TimePoint next_renewal(TimePoint sent, Duration ttl) { return sent + ttl / 4; }

// Three servers get a copy within a quarter of the TTL. A renewal that fails ends before the lease
// does, so that its holder knows the reason.
inline CallOptions renewal_options(Duration ttl) {
  return {.timeout = std::min(ttl / 2, kRenewalTimeoutMax),
          .wants_cluster = true,
          .patience = std::min(ttl / 12, CallOptions().patience)};
}

}  // namespace rkv::client
