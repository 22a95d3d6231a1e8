#include "etcd/demand.h"

#include <etcd.pb.h>

#include <algorithm>
#include <cstdint>

#include "etcd/ranges.h"

namespace rkv::etcd {
namespace {

using api::Right;
using Standing = api::Needs::Standing;

void add_keys(Demand& demand, Right right, const std::string& key, const std::string& end = {}) {
  demand.keys.push_back({right, end.empty() ? kv::Range{key, {}} : span_of(key, end), end.empty()});
}

void add_lease(Demand& demand, std::int64_t lease) {
  const auto id = static_cast<kv::LeaseId>(lease);
  if (id != 0 && std::ranges::count(demand.leases, id) == 0) demand.leases.push_back(id);
}

void add_contest(Demand& demand, Right right, const std::string& name) {
  demand.keys.push_back({right, kv::Range::of_prefix(prefix_of_contest(name))});
}

void add_put(Demand& demand, const pb::PutCall& put) {
  add_keys(demand, Right::kWrite, put.key());
  if (put.prev_kv() || put.ignore_value() || put.ignore_lease()) {
    add_keys(demand, Right::kRead, put.key());
  }
  add_lease(demand, put.lease());
}

void add_delete(Demand& demand, const pb::DeleteCall& del) {
  add_keys(demand, Right::kWrite, del.key(), del.range_end());
  if (del.prev_kv()) add_keys(demand, Right::kRead, del.key(), del.range_end());
}

// The parsers bound the depth.
void add_txn(Demand& demand, const pb::TxnCall& txn) {
  for (const pb::Condition& each : txn.compare()) {
    add_keys(demand, Right::kRead, each.key(), each.range_end());
  }
  for (const auto* const steps : {&txn.success(), &txn.failure()}) {
    for (const pb::Step& step : *steps) {
      const pb::RangeCall& range = step.request_range();
      if (step.has_request_range()) add_keys(demand, Right::kRead, range.key(), range.range_end());
      if (step.has_request_put()) add_put(demand, step.request_put());
      if (step.has_request_delete_range()) add_delete(demand, step.request_delete_range());
      if (step.has_request_txn()) add_txn(demand, step.request_txn());
    }
  }
}

void add_range(Demand& demand, const auto& call) {
  add_keys(demand, Right::kRead, call.key(), call.range_end());
}

void add_contender(Demand& demand, const pb::ContendCall& call) {
  add_contest(demand, Right::kRead, call.name());
  add_contest(demand, Right::kWrite, call.name());
  add_lease(demand, call.lease());
}

void add_leader(Demand& demand, const pb::LeaderCall& call) {
  add_keys(demand, Right::kRead, call.leader().key());
  add_keys(demand, Right::kWrite, call.leader().key());
  add_lease(demand, call.leader().lease());
}

void add_request(Demand& demand, Method::Id id, const Message& request) {
  using enum Method::Id;
  if (id == kRange) add_range(demand, static_cast<const pb::RangeCall&>(request));
  if (id == kPut) add_put(demand, static_cast<const pb::PutCall&>(request));
  if (id == kDelete) add_delete(demand, static_cast<const pb::DeleteCall&>(request));
  if (id == kTxn) add_txn(demand, static_cast<const pb::TxnCall&>(request));
  if (id == kCompact) demand.keys.push_back({Right::kWrite, {}});
  if (id == kRevoke) add_lease(demand, static_cast<const pb::LeaseName&>(request).id());
  if (id == kLock || id == kCampaign) {
    add_contender(demand, static_cast<const pb::ContendCall&>(request));
  }
  if (id == kUnlock) {
    add_keys(demand, Right::kWrite, static_cast<const pb::UnlockCall&>(request).key());
  }
  if (id == kProclaim || id == kResign) {
    add_leader(demand, static_cast<const pb::LeaderCall&>(request));
  }
  if (id == kLeader || id == kObserve) {
    add_contest(demand, Right::kRead, static_cast<const pb::ContendCall&>(request).name());
  }
  if (id == kAlarm && static_cast<const pb::AlarmCall&>(request).action() != pb::AlarmCall::GET) {
    demand.standing = Standing::kAdmin;
  }
}

}  // namespace

api::Needs Demand::needs() const {
  api::Needs result{method.data(), standing};
  result.keys.reserve(keys.size());
  for (const Keys& each : keys) {
    result.keys.push_back({each.right, each.range.first, each.range.end, each.is_one});
  }
  return result;
}

Demand demand_of(const Method& method, const Message& request) {
  Demand demand{method.name(), method.standing};
  add_request(demand, method.id, request);
  return demand;
}

}  // namespace rkv::etcd
