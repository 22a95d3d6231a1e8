#pragma once

#include <kv.h>

#include "api/requests.h"
#include "rpc/reply.h"

namespace rkv::service {

// The procedures of KV_PROG that read and write keys. Each decodes its arguments, passes them to
// the door, and encodes the result. It copies the arguments that it keeps. For the loop's thread.

// client_writes.cc
void put(api::Requests& requests, const kv_put_args& args, rpc::Reply<kv_put_result> reply);
void del(api::Requests& requests, const kv_del_args& args, rpc::Reply<kv_del_result> reply);
void session(api::Requests& requests, const kv_session_args& args,
             rpc::Reply<kv_session_result> reply);
// client_reads.cc
void get(api::Requests& requests, const kv_get_args& args, rpc::Reply<kv_get_result> reply);
// client_transactions.cc
void transact(api::Requests& requests, const kv_transact_args& args,
              rpc::Reply<kv_transact_result> reply);
// client_ranges.cc
void range(api::Requests& requests, const kv_range_args& args, rpc::Reply<kv_range_result> reply);
// client_watches.cc
void watch(api::Requests& requests, const kv_watch_args& args, rpc::Reply<kv_watch_result> reply);
// client_leases.cc
void grant_lease(api::Requests& requests, const kv_lease_grant_args& args,
                 rpc::Reply<kv_number_result> reply);
void renew_leases(api::Requests& requests, const kv_lease_renew_args& args,
                  rpc::Reply<kv_lease_renew_result> reply);
void revoke_lease(api::Requests& requests, const kv_lease_revoke_args& args,
                  rpc::Reply<kv_number_result> reply);
void read_leases(api::Requests& requests, const kv_lease_read_args& args,
                 rpc::Reply<kv_lease_read_result> reply);
void compact(api::Requests& requests, const kv_compact_args& args,
             rpc::Reply<kv_number_result> reply);
// client_checks.cc
void whoami(api::Requests& requests, const kv_whoami_args& args,
            rpc::Reply<kv_whoami_result> reply);
void health(api::Requests& requests, const kv_health_args& args,
            rpc::Reply<kv_health_result> reply);

}  // namespace rkv::service
