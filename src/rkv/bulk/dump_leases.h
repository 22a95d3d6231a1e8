#pragma once

#include <cstdint>
#include <map>

#include "base/dump_format.h"
#include "base/status.h"
#include "client/client.h"

namespace rkv::cli {

// The leases of the keys that a dump writes.
class DumpedLeases {
 public:
  // `client` must outlive the object.
  DumpedLeases(client::Client& client, const client::CallOptions& options)
      : client_(client), options_(options) {}

  // Whether a key of the range has a lease now. Reads the times to live of all leases too.
  Result<bool> are_in(const client::Range& range);
  // A lease that has ended since the revision of the dump gets the shortest time to live.
  Result<DumpLease> find(client::LeaseId id);

 private:
  client::Client& client_;
  const client::CallOptions options_;
  std::map<client::LeaseId, std::uint64_t> ttls_ms_;
};

// Grants a new lease for each lease of a dump that is loaded, so that no old holder can renew it.
class LoadedLeases {
 public:
  // `client` must outlive the object.
  LoadedLeases(client::Client& client, Duration timeout) : client_(client), timeout_(timeout) {}

  // 0 for a key without a lease. After a failure, no further lease is tried.
  Result<client::LeaseId> id_for(const DumpLease& dumped);

 private:
  client::Client& client_;
  const Duration timeout_;
  std::map<std::uint64_t, client::LeaseId> ids_;
  Status failure_;
};

}  // namespace rkv::cli
