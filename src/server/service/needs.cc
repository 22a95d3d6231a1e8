#include "server/service/needs.h"

#include <span>
#include <string_view>

#include "base/check.h"
#include "server/wire/wire.h"

namespace rkv::service {
namespace {

using access::Needs;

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

Needs needs_standing(Standing standing) { return {"", standing}; }

Needs needs_admin(const char* form) { return {form, Standing::kAdmin}; }

Needs needs_key(Right right, const kv_key& key) {
  return {"", Standing::kOwnLine, {one_key(right, wire::view_of(key))}};
}

Needs needs_range(Right right, const kv_bound& first, const kv_bound& end, bool is_one) {
  return {"", Standing::kOwnLine, {{right, wire::view_of(first), wire::view_of(end), is_one}}};
}

Needs needs_keys_of(const kv_transaction& transaction) {
  const auto& [compares, then, otherwise] = transaction;
  Needs needs{"", Standing::kOwnLine};
  for (const kv_step& step : std::span(then.then_val, then.then_len)) add_step(step, needs);
  for (const kv_step& step : std::span(otherwise.otherwise_val, otherwise.otherwise_len)) {
    add_step(step, needs);
  }
  for (const kv_compare& compare : std::span(compares.compares_val, compares.compares_len)) {
    needs.keys.push_back(one_key(Right::kRead, wire::view_of(compare.key)));
  }
  return needs;
}

access::Needs needs_of_lease_read(const kv_lease_read_args& args) {
  if (args.extension.revision != 0) return needs_range(Right::kRead, {}, {});
  return args.all != FALSE ? needs_admin("LEASE_READ of all leases")
                           : needs_standing(Standing::kOwnLine);
}

access::Needs needs_of_purge(const kv_purge_args& args) {
  return wire::number_of(args.scope) == KV_PURGE_ALL ? needs_standing(Standing::kAdmin)
                                                     : needs_range(Right::kWrite, {}, {});
}

}  // namespace rkv::service
