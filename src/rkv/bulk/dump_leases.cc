#include "rkv/bulk/dump_leases.h"

#include "client/listing.h"
#include "kv/lease.h"

namespace rkv::cli {

Result<bool> DumpedLeases::are_in(const client::Range& range) {
  const client::LeasesOutcome all = client_.read_leases({.all = true}, options_);
  // Only an admin may list the leases. Others find them at their keys.
  const bool is_denied = all.status.code() == StatusCode::kDenied;
  if (!all.status.ok() && !is_denied) return all.status;
  bool has_keys = false;
  for (const kv::LeaseState& each : all.page.leases) {
    ttls_ms_[each.id] = static_cast<std::uint64_t>(each.ttl.ms());
    has_keys |= each.keys > 0;
  }
  if (!is_denied && (!has_keys || range == client::Range())) return has_keys;
  client::ListingOptions options;
  options.keys_only = true;
  options.call = options_;
  options.call.wants_leases = true;
  client::Listing listing(client_, range, options);
  while (listing.next()) {
    if (listing.entry().entry.lease != 0) return true;
  }
  return listing.status().ok() ? Result<bool>(false) : listing.status();
}

Result<DumpLease> DumpedLeases::find(client::LeaseId id) {
  if (id == 0) return DumpLease();
  if (!ttls_ms_.contains(id)) {
    const client::LeasesOutcome one = client_.read_leases({id}, options_);
    if (!one.status.ok() && one.status.code() != StatusCode::kNotFound) return one.status;
    ttls_ms_[id] = one.status.ok() ? static_cast<std::uint64_t>(one.page.leases.front().ttl.ms())
                                   : kv::kTtlMsMin;
  }
  return DumpLease{id, ttls_ms_[id]};
}

Result<client::LeaseId> LoadedLeases::id_for(const DumpLease& dumped) {
  if (dumped.id == 0) return client::LeaseId{0};
  if (const auto known = ids_.find(dumped.id); known != ids_.end()) return known->second;
  if (failure_.ok()) failure_ = kv::validate_ttl(dumped.ttl_ms);
  if (!failure_.ok()) return failure_;
  const client::NumberOutcome granted =
      client_.call(client::Grant{kv::Lease{dumped.ttl_ms}.ttl()}, {.timeout = timeout_});
  failure_ = granted.status;
  if (!failure_.ok()) return failure_;
  return ids_[dumped.id] = granted.number;
}

}  // namespace rkv::cli
