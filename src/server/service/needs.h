#pragma once

#include <kv.h>

#include "model/access/access_rules.h"

namespace rkv::service {

// The terms in which procedures.h states the rights that a call needs. The results refer to the
// arguments. Only needs_admin() sets Needs::procedure.

using access::Right;
using Standing = access::Needs::Standing;

access::Needs needs_standing(Standing standing);
// For a form of a call that only an admin may use. `form` names it in a refusal.
access::Needs needs_admin(const char* form);
access::Needs needs_key(Right right, const kv_key& key);
// The whole range, also for a later page: a token is no permission. `is_one`: only the key `first`.
access::Needs needs_range(Right right, const kv_bound& first, const kv_bound& end,
                          bool is_one = false);
// The keys of both branches: which one runs would tell something of the state.
access::Needs needs_keys_of(const kv_transaction& transaction);
access::Needs needs_of_lease_read(const kv_lease_read_args& args);
// etcd's physical Compact and its Defragment work with the rights that a gateway has for COMPACT.
access::Needs needs_of_purge(const kv_purge_args& args);

}  // namespace rkv::service
