#pragma once

#include <kv.h>

#include "rpc/reply.h"
#include "server/api/requests.h"

namespace rkv::service {

// The traits of a procedure, as bits.
enum ProcedureTraits : unsigned {
  kOrdinary = 0,
  // Its longest result fits a datagram. So a call that was executed is never answered with
  // KV_USE_TCP. TXN lacks this: transact() refuses a write whose result might not fit.
  kShortResult = 1,
  // The server remembers its calls over UDP, because plain rpcgen stubs send no operation id.
  kRemembered = 2,
  // The server takes its calls even if too many others wait.
  kUrgent = 4,
  // It asks about the server or the caller. So a replica answers it even while it does not serve.
  kAlwaysServed = 8,
  // Some of its forms need the right admin. The log names their callers.
  kHasAdminForm = 16,
  // Over TCP, it is open to every zone of addresses, because a removed or waiting host needs it.
  kOpenToPublic = 32,
};

// The procedures of KV_PROG. A procedure of kv.x without a row does not link. The columns:
//
//   1. Its number.
//   2. Its name in the metrics. rpcgen's dispatcher calls NAME_1_svc and NAME_2_svc.
//   3. The types of its arguments and of its result.
//   4. Its handler, which runs on the loop's thread, and copies the arguments that it keeps.
//   5. Its traits.
//   6. The rights that a call with `args` needs, in the terms of needs.h. docs/security.txt has
//      them as a table. The owner of a lease is checked later (kv::Lease), and so is the host that
//      calls JOIN (MemberService).
//
// The handler of a FUNCTION is in one of the files client_*.cc. That of a METHOD belongs to a part
// of ClientService. BY_HAND is a FUNCTION whose NAME_1_svc is written out in client_service.cc.
// clang-format off
#define RKV_PROCEDURES(BY_HAND, FUNCTION, METHOD)                                                 \
  BY_HAND(PUT, put, kv_put_args, kv_put_result, put,                                              \
          kShortResult | kRemembered, needs_key(Right::kWrite, args.key))                         \
  BY_HAND(GET, get, kv_get_args, kv_get_result, get,                                              \
          kOrdinary, needs_key(Right::kRead, args.key))                                           \
  FUNCTION(DEL, del, kv_del_args, kv_del_result, del,                                             \
           kShortResult | kRemembered, needs_key(Right::kWrite, args.key))                        \
  METHOD(REPLICAS, replicas, kv_replicas_args, kv_replicas_result, StatusService::replicas,       \
         kAlwaysServed, needs_standing(Standing::kAnyLine))                                       \
  METHOD(STATUS, status, kv_status_args, kv_status_result, StatusService::status,                 \
         kAlwaysServed | kHasAdminForm,                                                           \
         args.state_hash != FALSE ? needs_admin("STATUS with a state hash")                       \
                                  : needs_standing(Standing::kAnyLine))                           \
  FUNCTION(TXN, txn, kv_transact_args, kv_transact_result, transact,                              \
           kRemembered, needs_keys_of(args.transaction))                                          \
  FUNCTION(RANGE, range, kv_range_args, kv_range_result, range,                                   \
           kOrdinary, needs_range(Right::kRead, args.first, args.end))                            \
  FUNCTION(SESSION, session, kv_session_args, kv_session_result, session,                         \
           kOrdinary, needs_standing(Standing::kAnyLine))                                         \
  METHOD(MEMBERS, members, kv_members_args, kv_members_result, MemberService::members,            \
         kOrdinary, needs_standing(Standing::kAnyLine))                                           \
  METHOD(CHANGE_MEMBERS, change_members, kv_change_members_args, kv_change_members_result,        \
         MemberService::change, kShortResult, needs_standing(Standing::kAdmin))                   \
  METHOD(JOIN, join, kv_join_args, kv_join_result, MemberService::join,                           \
         kOrdinary, needs_standing(Standing::kNone))                                              \
  METHOD(GREET, greet, kv_greet_args, kv_greet_result, MemberService::greet,                      \
         kAlwaysServed | kShortResult | kOpenToPublic, needs_standing(Standing::kNone))           \
  FUNCTION(WATCH, watch, kv_watch_args, kv_watch_result, watch,                                   \
           kOrdinary, needs_range(Right::kRead, args.first, args.end, args.one_key != FALSE))     \
  FUNCTION(LEASE_GRANT, lease_grant, kv_lease_grant_args, kv_number_result, grant_lease,          \
           kShortResult | kRemembered, needs_standing(Standing::kAnyWrite))                       \
  FUNCTION(LEASE_RENEW, lease_renew, kv_lease_renew_args, kv_lease_renew_result, renew_leases,    \
           kShortResult | kUrgent, needs_standing(Standing::kAnyWrite))                           \
  FUNCTION(LEASE_REVOKE, lease_revoke, kv_lease_revoke_args, kv_number_result, revoke_lease,      \
           kShortResult | kRemembered, needs_standing(Standing::kAnyWrite))                       \
  FUNCTION(LEASE_READ, lease_read, kv_lease_read_args, kv_lease_read_result, read_leases,         \
           kHasAdminForm, needs_of_lease_read(args))                 \
  FUNCTION(COMPACT, compact, kv_compact_args, kv_number_result, compact,                          \
           kShortResult, needs_range(Right::kWrite, {}, {}))                                      \
  FUNCTION(WHOAMI, whoami, kv_whoami_args, kv_whoami_result, whoami,                              \
           kAlwaysServed, needs_standing(Standing::kNone))                                        \
  FUNCTION(HEALTH, health, kv_health_args, kv_health_result, health,                              \
           kOrdinary,                                                                             \
           needs_standing(args.write != FALSE ? Standing::kTrial : Standing::kAnyLine))           \
  FUNCTION(LIMIT, limit, kv_limit_args, kv_limit_result, limit,                                   \
           kShortResult | kRemembered | kHasAdminForm,                                            \
           args.set != FALSE ? needs_admin("LIMIT with a size")                                   \
                             : needs_standing(Standing::kAnyLine))                                \
  METHOD(RECENT, recent, kv_recent_args, kv_recent_result, RecentService::recent,                 \
         kAlwaysServed, needs_standing(Standing::kAnyLine))                                       \
  FUNCTION(CANCEL, cancel, kv_cancel_args, kv_number_result, cancel,                              \
           kShortResult | kAlwaysServed, needs_standing(Standing::kAnyLine))                      \
  METHOD(RESTORE, restore, kv_restore_args, kv_restore_result, RestoreService::take_step,         \
         kAlwaysServed | kUrgent, needs_standing(Standing::kAdmin))                               \
  METHOD(TRACE, trace, kv_trace_args, kv_trace_result, TraceService::trace,                       \
         kAlwaysServed, needs_standing(Standing::kAdmin))                                         \
  FUNCTION(TIMES, times, kv_times_args, kv_times_result, find_times,                              \
           kOrdinary, needs_standing(Standing::kOwnLine))                                         \
  FUNCTION(PURGE, purge, kv_purge_args, kv_purge_result, purge,                                   \
           kShortResult, needs_of_purge(args))                                                    \
  METHOD(LINEAGE, lineage, kv_lineage_args, kv_lineage_result, StatusService::lineage,            \
         kAlwaysServed | kOpenToPublic, needs_standing(Standing::kAnyLineOrPeer))                 \
  METHOD(NOTES, notes, kv_notes_args, kv_notes_result, RecentService::notes,                      \
         kAlwaysServed,                                                                           \
         args.news == KV_NEWS_BACKUP ? needs_range(Right::kRead, {}, {})                          \
                                     : needs_standing(Standing::kAnyLine))
// clang-format on

#define RKV_SKIP_ROW(...)

#define RKV_DECLARE_HANDLER(number, name, Args, WireResult, handler, traits, rights) \
  void handler(api::Requests& requests, const Args& args, rpc::Reply<WireResult> reply);
RKV_PROCEDURES(RKV_DECLARE_HANDLER, RKV_DECLARE_HANDLER, RKV_SKIP_ROW)
#undef RKV_DECLARE_HANDLER

}  // namespace rkv::service
