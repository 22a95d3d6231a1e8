#include "rkv/bulk/dump_leases.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "base/counted.h"
#include "base/json.h"
#include "model/kv/lease.h"

namespace rkv::cli {

void DumpedLeases::read_ahead(const std::vector<client::RangeEntry>& page) {
  std::set<client::LeaseId> ids;
  for (const auto& [key, entry] : page) {
    if (entry.lease != 0 && !ttls_ms_.contains(entry.lease)) ids.insert(entry.lease);
  }
  if (ids.size() < 2 || !reads_ahead_) return;
  const client::LeasesOutcome many =
      client_.read_leases({.is_ttl_only = true, .ids = {ids.begin(), ids.end()}}, options_);
  reads_ahead_ = many.status.code() != StatusCode::kDenied;
  if (!many.status.ok()) return;
  for (const client::LeaseId id : ids) ttls_ms_[id] = kv::kTtlMsMin;
  for (const kv::LeaseState& each : many.page.leases) {
    ttls_ms_[each.id] = static_cast<std::uint64_t>(each.ttl.ms());
  }
}

// A client may read its own leases. With the right to read all keys, it gets the TTL of any lease.
client::LeasesOutcome DumpedLeases::read(client::LeaseId id) {
  client::LeasesOutcome first =
      client_.read_leases({.id = id, .is_ttl_only = asks_for_ttls_}, options_);
  if (first.status.code() != StatusCode::kDenied || std::exchange(asks_for_ttls_, true))
    return first;
  client::LeasesOutcome second = read(id);
  return second.status.code() == StatusCode::kDenied ? first : second;
}

Result<DumpLease> DumpedLeases::find(client::LeaseId id) {
  if (id == 0) return DumpLease();
  if (!ttls_ms_.contains(id)) {
    const client::LeasesOutcome one = read(id);
    if (!one.status.ok() && one.status.code() != StatusCode::kNotFound) return one.status;
    ttls_ms_[id] = one.status.ok() ? static_cast<std::uint64_t>(one.page.leases.front().ttl.ms())
                                   : kv::kTtlMsMin;
  }
  return DumpLease{id, ttls_ms_[id]};
}

bool is_key_of_lock(std::string_view key, client::LeaseId lease) {
  const std::size_t slash = key.rfind('/');
  return lease != 0 && slash != key.npos && kv::parse_lease_name(key.substr(slash + 1)) == lease;
}

std::string left_alone_text(std::uint64_t keys) {
  if (keys == 0) return {};
  return fmt::format("; left alone {} of live leases or of locks", counted(keys, "key"));
}

Status LeasedKeys::put(const DumpReader& dump, DumpReader::Entry entry, bool was_on_lease) {
  if (failure_.ok() && !is_foreign_) failure_ = find_origin(dump);
  if (!failure_.ok()) return failure_;
  using client::Compare;
  std::optional<Compare> condition;
  if (is_foreign_ == false) {
    const Result<bool> is_left = stays(entry, was_on_lease);
    if (!is_left.ok()) return is_left.status();
    if (is_left.value()) {
      ++left_alone_;
      return Status();
    }
    condition = {entry.key, Compare::Target::kLease, Compare::Relation::kEqual, 0, {}};
  } else if (is_key_of_lock(entry.key, entry.lease.id)) {
    condition = {
        entry.key, Compare::Target::kLease, Compare::Relation::kNotEqual, entry.lease.id, {}};
  }
  const Result<client::LeaseId> lease = id_for(entry.lease);
  if (!lease.ok()) return lease.status();
  loader_.put(entry.key, std::move(entry.value), lease.value(), std::move(condition));
  return Status();
}

Status LeasedKeys::find_origin(const DumpReader& dump) {
  const Result<client::ReplicaStatus> server =
      client_.call(client::AskStatus(), {.timeout = options_.timeout});
  if (!server.ok()) return server.status();
  is_foreign_ = dump.has_header() && dump.header().contains("cluster") &&
                dump.header().at("cluster") != Json(server.value().cluster.to_string());
  return Status();
}

// The read only avoids a grant that no key needs. It asks for the key and not for the lease, which
// access rules show only to its owner.
Result<bool> LeasedKeys::stays(const DumpReader::Entry& entry, bool was_on_lease) {
  if (was_on_lease || is_key_of_lock(entry.key, entry.lease.id)) return true;
  if (ids_.contains(entry.lease.id)) return false;
  loader_.drain();  // its puts would time out during a long run of reads
  const client::ReadOutcome present = client_.get(entry.key, options_);
  if (present.status.ok()) return present.entry.lease != 0;
  if (present.status.code() == StatusCode::kNotFound) return false;
  if (present.status.code() != StatusCode::kDenied) failure_ = present.status;
  return present.status;
}

Result<client::LeaseId> LeasedKeys::id_for(const DumpLease& dumped) {
  if (const auto known = ids_.find(dumped.id); known != ids_.end()) return known->second;
  failure_ = kv::validate_ttl(dumped.ttl_ms);
  if (!failure_.ok()) return failure_;
  const client::NumberOutcome granted =
      client_.call(client::Grant{kv::Lease{dumped.ttl_ms}.ttl()}, {.timeout = options_.timeout});
  failure_ = granted.status;
  if (!failure_.ok()) return failure_;
  return ids_[dumped.id] = granted.number;
}

}  // namespace rkv::cli
