#include "etcd/auth/required_rights.h"

#include <etcd.pb.h>

#include <algorithm>
#include <cstdint>

#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

using access::Right;
using Standing = access::Needs::Standing;

void add_keys(RequiredRights& rights, Right right, const std::string& key,
              const std::string& end = {}) {
  rights.keys.push_back({right, end.empty() ? kv::Range{key, {}} : span_of(key, end), end.empty()});
}

void add_lease(RequiredRights& rights, std::int64_t lease) {
  const auto id = static_cast<kv::LeaseId>(lease);
  if (id != 0 && !std::ranges::contains(rights.leases, id)) rights.leases.push_back(id);
}

void add_lock_keys(RequiredRights& rights, Right right, const std::string& name) {
  rights.keys.push_back({right, kv::Range::of_prefix(lock_prefix_of(name))});
}

void add_put(RequiredRights& rights, const pb::PutRequest& put) {
  add_keys(rights, Right::kWrite, put.key());
  if (put.prev_kv()) add_keys(rights, Right::kRead, put.key());
  add_lease(rights, put.lease());
}

void add_delete(RequiredRights& rights, const pb::DeleteRangeRequest& del) {
  add_keys(rights, Right::kWrite, del.key(), del.range_end());
  if (del.prev_kv()) add_keys(rights, Right::kRead, del.key(), del.range_end());
}

// The parsers bound the depth.
void add_txn(RequiredRights& rights, const pb::TxnRequest& txn) {
  for (const pb::Compare& each : txn.compare()) {
    add_keys(rights, Right::kRead, each.key(), each.range_end());
  }
  for (const auto* const steps : {&txn.success(), &txn.failure()}) {
    for (const pb::RequestOp& step : *steps) {
      const pb::RangeRequest& range = step.request_range();
      if (step.has_request_range()) add_keys(rights, Right::kRead, range.key(), range.range_end());
      if (step.has_request_put()) add_put(rights, step.request_put());
      if (step.has_request_delete_range()) add_delete(rights, step.request_delete_range());
      if (step.has_request_txn()) add_txn(rights, step.request_txn());
    }
  }
}

void add_range(RequiredRights& rights, const auto& request) {
  add_keys(rights, Right::kRead, request.key(), request.range_end());
}

void add_lock_request(RequiredRights& rights, const pb::CampaignRequest& request) {
  add_lock_keys(rights, Right::kRead, request.name());
  add_lock_keys(rights, Right::kWrite, request.name());
  add_lease(rights, request.lease());
}

void add_leader(RequiredRights& rights, const pb::ProclaimRequest& request) {
  add_keys(rights, Right::kRead, request.leader().key());
  add_keys(rights, Right::kWrite, request.leader().key());
  add_lease(rights, request.leader().lease());
}

void add_request(RequiredRights& rights, Method::Id id, const Message& request) {
  using enum Method::Id;
  if (id == kRange || id == kRangeStream) {
    add_range(rights, static_cast<const pb::RangeRequest&>(request));
  }
  if (id == kPut) add_put(rights, static_cast<const pb::PutRequest&>(request));
  if (id == kDelete) add_delete(rights, static_cast<const pb::DeleteRangeRequest&>(request));
  if (id == kTxn) add_txn(rights, static_cast<const pb::TxnRequest&>(request));
  if (id == kCompact) rights.keys.push_back({Right::kWrite, {}});
  if (id == kRevoke) add_lease(rights, static_cast<const pb::LeaseRevokeRequest&>(request).id());
  if (id == kLock || id == kCampaign) {
    add_lock_request(rights, static_cast<const pb::CampaignRequest&>(request));
  }
  if (id == kUnlock) {
    add_keys(rights, Right::kWrite, static_cast<const pb::UnlockRequest&>(request).key());
  }
  if (id == kProclaim || id == kResign) {
    add_leader(rights, static_cast<const pb::ProclaimRequest&>(request));
  }
  if (id == kLeader || id == kObserve) {
    add_lock_keys(rights, Right::kRead, static_cast<const pb::CampaignRequest&>(request).name());
  }
  if (id == kAlarm &&
      static_cast<const pb::AlarmRequest&>(request).action() != pb::AlarmRequest::GET) {
    rights.standing = Standing::kAdmin;
  }
}

}  // namespace

access::Needs RequiredRights::needs() const {
  access::Needs result{method.data(), standing};
  result.keys.reserve(keys.size());
  for (const Keys& each : keys) {
    result.keys.push_back({each.right, each.range.first, each.range.end, each.is_one});
  }
  return result;
}

RequiredRights rights_for(const Method& method, const Message& request) {
  RequiredRights rights{method.name(), method.standing};
  add_request(rights, method.id, request);
  return rights;
}

}  // namespace rkv::etcd
