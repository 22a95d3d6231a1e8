#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "client/core/client.h"
#include "client/recipes/loader.h"
#include "formats/dump/dump_format.h"

namespace rkv::cli {

// The leases of the keys that a dump writes.
class DumpedLeases {
 public:
  // `client` must outlive the object.
  DumpedLeases(client::Client& client, const client::CallOptions& options)
      : client_(client), options_(options) {}

  // Reads the times to live for a page in one call, if the client's rights allow that. Else find()
  // makes a call for each lease.
  void read_ahead(const std::vector<client::RangeEntry>& page);
  // A lease that has ended since the revision of the dump gets the shortest time to live.
  Result<DumpLease> find(client::LeaseId id);

 private:
  client::LeasesOutcome read(client::LeaseId id);

  client::Client& client_;
  const client::CallOptions options_;
  std::map<client::LeaseId, std::uint64_t> ttls_ms_;
  bool reads_ahead_ = true;
  bool asks_for_ttls_ = false;  // see kv::LeaseQuery::is_ttl_only
};

// Whether a key on this lease is the key of a lock or an election: NAME/<the lease in hexadecimal>.
bool is_key_of_lock(std::string_view key, client::LeaseId lease);

// The end of the summary of a load; empty for no keys.
std::string left_alone_text(std::uint64_t keys);

// Loads the keys of one dump that have a lease. Each dumped lease gets a new one, which no old
// holder can renew. A key that moved there would end while its holder still relies on it. So these
// keys are left alone:
// - With a dump of this cluster, or of an unknown one: a key that is on a lease now, and the key of
//   a lock. A released lock stays released, because its holder could take the loaded key for its
//   own.
// - With a dump of another cluster, whose leases mean nothing here: the key of a lock of this one.
// The put itself checks the key's lease, so a holder that comes during the load is safe too.
class LeasedKeys {
 public:
  // `client` and `loader` must outlive the object.
  LeasedKeys(client::Client& client, client::Loader& loader, Duration timeout)
      : client_(client), loader_(loader), options_{.timeout = timeout, .wants_leases = true} {}

  // Hands an entry of `dump` to the loader, or leaves its key alone. `was_on_lease`: the caller has
  // seen the key on a lease during this load, which saves a read. After a failure other than a
  // denied read, all further calls fail.
  Status put(const DumpReader& dump, DumpReader::Entry entry, bool was_on_lease = false);

  // The number of keys; complete once the loader is drained.
  std::uint64_t left_alone() const { return left_alone_ + loader_.totals().skipped; }

 private:
  Status find_origin(const DumpReader& dump);
  Result<bool> stays(const DumpReader::Entry& entry, bool was_on_lease);
  Result<client::LeaseId> id_for(const DumpLease& dumped);

  client::Client& client_;
  client::Loader& loader_;
  const client::CallOptions options_;
  std::optional<bool> is_foreign_;  // whether the dump names another cluster
  std::map<std::uint64_t, client::LeaseId> ids_;
  std::uint64_t left_alone_ = 0;  // without a put
  Status failure_;
};

}  // namespace rkv::cli
