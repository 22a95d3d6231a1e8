#include "service/needs.h"

#include <span>
#include <string_view>

#include "base/check.h"
#include "wire/wire.h"

namespace rkv::service {
namespace {

using api::Needs;
using api::Right;
using Standing = api::Needs::Standing;

Needs::Keys one_key(Right right, std::string_view key) { return {right, key, {}, true}; }

// A step that returns something of the value before it is a read too.
void add_step(const kv_step& step, Needs& needs) {
  const auto changes = [&needs](const kv_key& key, bool_t also_reads) {
    needs.keys.push_back(one_key(Right::kWrite, wire::view_of(key)));
    if (also_reads != FALSE) needs.keys.push_back(one_key(Right::kRead, wire::view_of(key)));
  };
  const auto& arms = step.kv_step_u;
  switch (step.kind) {
    case KV_STEP_GET:
      return needs.keys.push_back(one_key(Right::kRead, wire::view_of(arms.get.key)));
    case KV_STEP_PUT:
      return changes(arms.put.key, arms.put.wants_previous);
    case KV_STEP_PUT_LEASED:
      return changes(arms.put_leased.put.key, arms.put_leased.put.wants_previous);
    case KV_STEP_DEL:
      return changes(arms.del.key, arms.del.wants_previous);
    case KV_STEP_INCR:
      return changes(arms.incr.key, TRUE);
    case KV_STEP_APPEND:
      return changes(arms.append.key, FALSE);
    case KV_STEP_DEL_RANGE:
      return needs.keys.push_back(
          {Right::kWrite, wire::view_of(arms.del_range.first), wire::view_of(arms.del_range.end)});
  }
  RKV_CHECK(false, "a step of an unknown kind does not decode");
}

}  // namespace

Needs needs_of(const kv_put_args& args) {
  return {"PUT", Standing::kOwnLine, {one_key(Right::kWrite, wire::view_of(args.key))}};
}

Needs needs_of(const kv_get_args& args) {
  return {"GET", Standing::kOwnLine, {one_key(Right::kRead, wire::view_of(args.key))}};
}

Needs needs_of(const kv_del_args& args) {
  return {"DEL", Standing::kOwnLine, {one_key(Right::kWrite, wire::view_of(args.key))}};
}

// Both branches count: which one runs would tell something of the state.
Needs needs_of(const kv_transact_args& args) {
  const auto& [compares, then, otherwise] = args.transaction;
  Needs needs{"TXN", Standing::kOwnLine};
  for (const kv_step& step : std::span(then.then_val, then.then_len)) add_step(step, needs);
  for (const kv_step& step : std::span(otherwise.otherwise_val, otherwise.otherwise_len)) {
    add_step(step, needs);
  }
  for (const kv_compare& compare : std::span(compares.compares_val, compares.compares_len)) {
    needs.keys.push_back(one_key(Right::kRead, wire::view_of(compare.key)));
  }
  return needs;
}

// The whole range, for each page: a token is no permission.
Needs needs_of(const kv_range_args& args) {
  return {"RANGE",
          Standing::kOwnLine,
          {{Right::kRead, wire::view_of(args.first), wire::view_of(args.end)}}};
}

Needs needs_of(const kv_watch_args& args) {
  return {
      "WATCH",
      Standing::kOwnLine,
      {{Right::kRead, wire::view_of(args.first), wire::view_of(args.end), args.one_key != FALSE}}};
}

// The owner of a lease is checked where its state is read: see kv::Lease.
Needs needs_of(const kv_lease_grant_args& /*args*/) { return {"LEASE_GRANT", Standing::kAnyWrite}; }
Needs needs_of(const kv_lease_renew_args& /*args*/) { return {"LEASE_RENEW", Standing::kAnyWrite}; }
Needs needs_of(const kv_lease_revoke_args& /*args*/) {
  return {"LEASE_REVOKE", Standing::kAnyWrite};
}

Needs needs_of(const kv_lease_read_args& args) {
  if (args.all != FALSE) return {"LEASE_READ of all leases", Standing::kAdmin};
  return {"LEASE_READ", Standing::kOwnLine};
}

Needs needs_of(const kv_compact_args& /*args*/) {
  return {"COMPACT", Standing::kOwnLine, {{Right::kWrite, {}, {}}}};
}

Needs needs_of(const kv_status_args& args) {
  if (args.state_hash != FALSE) return {"STATUS with a state hash", Standing::kAdmin};
  return {"STATUS", Standing::kAnyLine};
}

Needs needs_of(const kv_health_args& args) {
  return {"HEALTH", args.write != FALSE ? Standing::kTrial : Standing::kAnyLine};
}

Needs needs_of(const kv_session_args& /*args*/) { return {"SESSION", Standing::kAnyLine}; }
Needs needs_of(const kv_replicas_args& /*args*/) { return {"REPLICAS", Standing::kAnyLine}; }
Needs needs_of(const kv_members_args& /*args*/) { return {"MEMBERS", Standing::kAnyLine}; }
Needs needs_of(const kv_change_members_args& /*args*/) {
  return {"CHANGE_MEMBERS", Standing::kAdmin};
}
// MemberService checks the caller's host.
Needs needs_of(const kv_join_args& /*args*/) { return {"JOIN", Standing::kNone}; }
Needs needs_of(const kv_whoami_args& /*args*/) { return {"WHOAMI", Standing::kNone}; }

}  // namespace rkv::service
