#pragma once

#include <kv.h>

#include "api/access_rules.h"

namespace rkv::service {

// The rights that each call of KV_PROG needs; docs/security.txt has them as a table. Every
// procedure is served through this function, so a procedure without an entry does not compile. The
// result refers to the arguments.

api::Needs needs_of(const kv_put_args& args);
api::Needs needs_of(const kv_get_args& args);
api::Needs needs_of(const kv_del_args& args);
api::Needs needs_of(const kv_transact_args& args);
api::Needs needs_of(const kv_range_args& args);
api::Needs needs_of(const kv_watch_args& args);
api::Needs needs_of(const kv_lease_grant_args& args);
api::Needs needs_of(const kv_lease_renew_args& args);
api::Needs needs_of(const kv_lease_revoke_args& args);
api::Needs needs_of(const kv_lease_read_args& args);
api::Needs needs_of(const kv_compact_args& args);
api::Needs needs_of(const kv_session_args& args);
api::Needs needs_of(const kv_replicas_args& args);
api::Needs needs_of(const kv_status_args& args);
api::Needs needs_of(const kv_members_args& args);
api::Needs needs_of(const kv_change_members_args& args);
api::Needs needs_of(const kv_join_args& args);
api::Needs needs_of(const kv_whoami_args& args);
api::Needs needs_of(const kv_health_args& args);

}  // namespace rkv::service
