#include "etcd/proto/methods.h"

#include <etcd.pb.h>

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "base/plain_text.h"

namespace rkv::etcd {
namespace {

template <typename Request>
const Message& empty() {
  return Request::default_instance();
}

const std::vector<Method>& all_methods() {
  using enum Method::Id;
  using enum access::Needs::Standing;
  const Message& nothing = empty<pb::Empty>();
  static const std::vector<Method> kMethods = {
      {kRange, "KV/Range", "kv/range", empty<pb::RangeRequest>()},
      {kRangeStream, "KV/RangeStream", "", empty<pb::RangeRequest>()},
      {kPut, "KV/Put", "kv/put", empty<pb::PutRequest>()},
      {kTxn, "KV/Txn", "kv/txn", empty<pb::TxnRequest>()},
      {kDelete, "KV/DeleteRange", "kv/deleterange", empty<pb::DeleteRangeRequest>()},
      {kCompact, "KV/Compact", "kv/compaction", empty<pb::CompactionRequest>()},
      {kWatch, "Watch/Watch", "watch", empty<pb::WatchRequest>()},
      {kGrant, "Lease/LeaseGrant", "lease/grant", empty<pb::LeaseGrantRequest>(), kAnyWrite},
      {kRevoke, "Lease/LeaseRevoke", "lease/revoke", empty<pb::LeaseRevokeRequest>(), kAnyWrite},
      {kKeepAlive, "Lease/LeaseKeepAlive", "lease/keepalive", empty<pb::LeaseKeepAliveRequest>(),
       kAnyWrite},
      {kTimeToLive, "Lease/LeaseTimeToLive", "lease/timetolive",
       empty<pb::LeaseTimeToLiveRequest>()},
      {kLeases, "Lease/LeaseLeases", "lease/leases", nothing, kAdmin},
      {kLock, "v3lockpb.Lock/Lock", "lock/lock", empty<pb::CampaignRequest>()},
      {kUnlock, "v3lockpb.Lock/Unlock", "lock/unlock", empty<pb::UnlockRequest>()},
      {kCampaign, "v3electionpb.Election/Campaign", "election/campaign",
       empty<pb::CampaignRequest>()},
      {kProclaim, "v3electionpb.Election/Proclaim", "election/proclaim",
       empty<pb::ProclaimRequest>()},
      {kLeader, "v3electionpb.Election/Leader", "election/leader", empty<pb::CampaignRequest>()},
      {kObserve, "v3electionpb.Election/Observe", "election/observe", empty<pb::CampaignRequest>()},
      {kResign, "v3electionpb.Election/Resign", "election/resign", empty<pb::ProclaimRequest>()},
      {kMembers, "Cluster/MemberList", "cluster/member/list", nothing, kNone},
      {kStatus, "Maintenance/Status", "maintenance/status", nothing},
      {kAlarm, "Maintenance/Alarm", "maintenance/alarm", empty<pb::AlarmRequest>()},
      {kDefragment, "Maintenance/Defragment", "maintenance/defragment", nothing, kAdmin},
      {kSnapshot, "Maintenance/Snapshot", "maintenance/snapshot", nothing, kAdmin},
      {kMoveLeader, "Maintenance/MoveLeader", "maintenance/transfer-leadership",
       empty<pb::MoveLeaderRequest>(), kAdmin},
      {kAuthenticate, "Auth/Authenticate", "auth/authenticate", empty<pb::AuthenticateRequest>(),
       kNone},
      {kAuthStatus, "Auth/AuthStatus", "auth/status", nothing, kNone},
      {kUserList, "Auth/UserList", "auth/user/list", nothing, kAdmin},
      {kRoleList, "Auth/RoleList", "auth/role/list", nothing, kAdmin},
      {kCheckServing, "grpc.health.v1.Health/Check", "", nothing, kNone},
      {kWatchServing, "grpc.health.v1.Health/Watch", "", nothing, kNone},
      {kVersion, "", "/version", nothing, kNone},
      {kHealth, "", "/health", nothing, kNone},
      {kLive, "", "/livez", nothing, kNone},
      {kReady, "", "/readyz", nothing, kNone},
      {kMetrics, "", "/metrics", nothing, kNone},
  };
  return kMethods;
}

// Each with two parts of paths, in lower case: of gRPC, and of HTTP.
struct LeftOutPaths {
  std::array<std::string_view, 2> parts;
  LeftOut left_out;
};
constexpr Code kLacking = Code::kUnimplemented;
constexpr std::array<LeftOutPaths, 5> kLeftOut = {{
    {{".auth/", "/auth/"},
     {"Auth",
      {kLacking, "rkv-etcd has its users and rights in the files of --users and --access"}}},
    {{".cluster/", "/cluster/"},
     {"Cluster", {kLacking, "rkv-etcd changes no members: use rkv member"}}},
    {{"maintenance/hash", "maintenance/hash"},
     {"Hash", {kLacking, "rkv-etcd has no hashes: use rkv status --state-hash"}}},
    {{"/downgrade", "/downgrade"},
     {"Downgrade", {kLacking, "rkv-etcd has no downgrade: see docs/recovery.txt"}}},
    {{"/v2/", "/v2/"}, {"v2", {kLacking, "rkv-etcd has no v2 API: use the v3 API"}}},
}};
constexpr LeftOut kOtherLeftOut = {"other", kNoSuchMethod};

const Method* method_named(std::string_view name, std::string_view Method::* field) {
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
  const bool is_own = take_prefix(path, "/etcdserverpb.");
  if (!is_own && !take_prefix(path, "/")) return nullptr;
  return is_own != path.contains('.') ? method_named(path, &Method::grpc_name) : nullptr;
}

// Older clients have /v3beta/ or /v3alpha/, and kv/ before the calls of leases.
const Method* find_http_method(std::string_view path) {
  const bool is_v3 =
      take_prefix(path, "/v3/") || take_prefix(path, "/v3beta/") || take_prefix(path, "/v3alpha/");
  if (is_v3 && path.starts_with("kv/lease/")) take_prefix(path, "kv/");
  return is_v3 != path.starts_with('/') ? method_named(path, &Method::http_name) : nullptr;
}

const LeftOut& left_out_at(std::string_view path) {
  const std::string lower = in_lower_case(path);
  for (const auto& [parts, left_out] : kLeftOut) {
    const auto is_in_path = [&lower](std::string_view it) { return lower.contains(it); };
    if (std::ranges::any_of(parts, is_in_path)) return left_out;
  }
  return kOtherLeftOut;
}

}  // namespace rkv::etcd
