#include "etcd/methods.h"

#include <etcd.pb.h>

#include <algorithm>
#include <vector>

namespace rkv::etcd {
namespace {

const std::vector<Method>& all_methods() {
  using Id = Method::Id;
  static const std::vector<Method> kMethods = {
      {Id::kRange, "KV/Range", "kv/range", pb::RangeCall::default_instance()},
      {Id::kPut, "KV/Put", "kv/put", pb::PutCall::default_instance()},
      {Id::kTxn, "KV/Txn", "kv/txn", pb::TxnCall::default_instance()},
      {Id::kDelete, "KV/DeleteRange", "kv/deleterange", pb::DeleteCall::default_instance()},
      {Id::kCompact, "KV/Compact", "kv/compaction", pb::CompactCall::default_instance()},
      {Id::kWatch, "Watch/Watch", "watch", pb::WatchCall::default_instance()},
      {Id::kGrant, "Lease/LeaseGrant", "lease/grant", pb::GrantCall::default_instance()},
      {Id::kRevoke, "Lease/LeaseRevoke", "lease/revoke", pb::LeaseName::default_instance()},
      {Id::kKeepAlive, "Lease/LeaseKeepAlive", "lease/keepalive",
       pb::LeaseName::default_instance()},
      {Id::kTimeLeft, "Lease/LeaseTimeToLive", "lease/timetolive",
       pb::TimeLeftCall::default_instance()},
      {Id::kLeases, "Lease/LeaseLeases", "lease/leases", pb::Nothing::default_instance()},
      {Id::kMembers, "Cluster/MemberList", "cluster/member/list", pb::Nothing::default_instance()},
      {Id::kStatus, "Maintenance/Status", "maintenance/status", pb::Nothing::default_instance()},
      {Id::kAlarm, "Maintenance/Alarm", "maintenance/alarm", pb::AlarmCall::default_instance()},
      {Id::kAuthenticate, "Auth/Authenticate", "auth/authenticate",
       pb::Nothing::default_instance()},
      {Id::kVersion, "", "/version", pb::Nothing::default_instance()},
      {Id::kHealth, "", "/health", pb::Nothing::default_instance()},
  };
  return kMethods;
}

const Method* method_named(std::string_view name, std::string_view Method::*field) {
  const auto found = std::ranges::find(all_methods(), name, field);
  return name.empty() || found == all_methods().end() ? nullptr : &*found;
}

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

}  // namespace

const Method* find_grpc_method(std::string_view path) {
  return take_prefix(path, "/etcdserverpb.") ? method_named(path, &Method::grpc_name) : nullptr;
}

// Older clients have /v3beta/ or /v3alpha/, and kv/ before the calls of leases.
const Method* find_http_method(std::string_view path) {
  const bool is_v3 =
      take_prefix(path, "/v3/") || take_prefix(path, "/v3beta/") || take_prefix(path, "/v3alpha/");
  if (is_v3 && path.starts_with("kv/lease/")) take_prefix(path, "kv/");
  return is_v3 != path.starts_with('/') ? method_named(path, &Method::http_name) : nullptr;
}

}  // namespace rkv::etcd
