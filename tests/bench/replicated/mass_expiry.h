#pragma once

#include <cstdint>

#include "base/time.h"
#include "store.h"

namespace rkv::bench {

struct ExpiryResult {
  Duration until_gone;   // from when the leases are due until their last key is gone
  Duration longest_put;  // of a client that puts one key after the other in that time
  std::uint64_t elections = 0;
};

// Lets 10,000 leases with a key each expire at once. `store` is a cluster of rkv under paxos. Takes
// about 7 s.
ExpiryResult measure_mass_expiry(Store& store);

}  // namespace rkv::bench
