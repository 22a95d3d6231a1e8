#include "service/client_service.h"

#include <type_traits>
#include <utility>

#include "rpc/datagram.h"
#include "rpc/reply.h"
#include "service/client_call.h"
#include "service/client_metrics.h"
#include "service/data_procedures.h"
#include "service/needs.h"
#include "wire/wire.h"

extern "C" void kv_prog_1(svc_req* request, SVCXPRT* transport);

namespace rkv::service {
namespace {

using DatagramReply = rpc::Server::DatagramReply;

// Sets the replies of a procedure for an overloaded server, and for a call or an answer that does
// not fit a datagram.
template <typename WireResult, typename WireUnion>
void set_replies(rpc::Server& server, std::uint32_t procedure, DatagramReply use,
                 rpc::XdrRoutine<WireResult> routine, WireUnion WireResult::*arms,
                 ReplicaId replica) {
  WireResult result{};
  std::string busy =
      "this replica takes no more calls now: too many are waiting, or it is stopping";
  result.status = KV_BUSY;
  (result.*arms).failure = wire::failure_to_wire(busy, replica);
  server.set_overload_reply(KV_PROG, KV_V1, procedure, rpc::untyped(routine), &result);

  const bool is_read = use == DatagramReply::kOrResultsTooLong;
  std::string too_long = "the call " + std::string(is_read ? "or its answer " : "") +
                         "is longer than the " + std::to_string(rpc::kDatagramSizeMax) +
                         " bytes that go over UDP";
  result.status = KV_USE_TCP;
  (result.*arms).failure = wire::failure_to_wire(too_long, replica);
  server.set_datagram_reply(KV_PROG, KV_V1, procedure, use, rpc::untyped(routine), &result);
}

// These ask about the server or the caller. So a replica answers them although it does not serve.
template <typename Args>
constexpr bool kIsAlwaysServed =
    std::is_same_v<Args, kv_replicas_args> || std::is_same_v<Args, kv_status_args> ||
    std::is_same_v<Args, kv_whoami_args>;

// Runs a procedure for a call that the door admits: one of data_procedures.h, or a function of
// StatusService or MemberService. It clears the result, because the dispatcher frees it in any
// case. It takes over the duty to answer, and returns FALSE: the answer is sent later.
template <typename Args, typename WireResult, typename WireUnion, typename Procedure>
bool_t serve(svc_req* request, const Args& args, WireResult* result,
             rpc::XdrRoutine<WireResult> routine, WireUnion WireResult::*arms,
             Procedure procedure) {
  *result = {};
  auto& service = rpc::context_of<ClientService>(request);
  api::Requests& requests = service.requests();
  const Cluster& cluster = requests.cluster();
  rpc::Reply reply(request, routine);
  Status admitted;
  if (requests.access() != nullptr) admitted = requests.authorize(caller_of(reply), needs_of(args));
  if (admitted.ok() && !kIsAlwaysServed<Args>) admitted = requests.admit();
  if (!admitted.ok()) {
    send_failure(reply, arms, admitted, cluster.self);
    return FALSE;
  }
  if constexpr (!std::is_member_function_pointer_v<Procedure>) {
    procedure(requests, args, std::move(reply));
  } else if constexpr (kIsAlwaysServed<Args>) {
    (service.status().*procedure)(args, std::move(reply));
  } else if (service.members()) {
    (*service.members().*procedure)(args, std::move(reply));
  } else {
    send_failure(reply, arms,
                 needs("paxos, 2pc or forward", "members", "edit the replicas file", cluster),
                 cluster.self);
  }
  return FALSE;
}

}  // namespace

ClientService::ClientService(api::Requests& requests, rpc::Server& server, Metrics& metrics,
                             net::EventLoop& loop, const api::AccessRules* access)
    : requests_(requests), counts_(server, metrics), status_(requests, metrics, loop) {
  add_client_metrics(server, requests, metrics);
  const ReplicaId self = requests.cluster().self;
  // The longest result of a write fits a datagram, so a write that was executed is never answered
  // with KV_USE_TCP. The result of a transaction may not fit: transact() refuses beforehand
  // those that write and might not fit.
  constexpr auto kWrite = DatagramReply::kCallTooLong;
  constexpr auto kRead = DatagramReply::kOrResultsTooLong;
  server.add_program(KV_PROG, KV_V1, kv_prog_1, this);
  set_replies(server, PUT, kWrite, xdr_kv_put_result, &kv_put_result::kv_put_result_u, self);
  set_replies(server, DEL, kWrite, xdr_kv_del_result, &kv_del_result::kv_del_result_u, self);
  set_replies(server, GET, kRead, xdr_kv_get_result, &kv_get_result::kv_get_result_u, self);
  set_replies(server, TXN, kRead, xdr_kv_transact_result, &kv_transact_result::kv_transact_result_u,
              self);
  set_replies(server, RANGE, kRead, xdr_kv_range_result, &kv_range_result::kv_range_result_u, self);
  set_replies(server, SESSION, kRead, xdr_kv_session_result,
              &kv_session_result::kv_session_result_u, self);
  set_replies(server, REPLICAS, kRead, xdr_kv_replicas_result,
              &kv_replicas_result::kv_replicas_result_u, self);
  set_replies(server, MEMBERS, kRead, xdr_kv_members_result,
              &kv_members_result::kv_members_result_u, self);
  set_replies(server, CHANGE_MEMBERS, kWrite, xdr_kv_change_members_result,
              &kv_change_members_result::kv_change_members_result_u, self);
  set_replies(server, JOIN, kRead, xdr_kv_join_result, &kv_join_result::kv_join_result_u, self);
  set_replies(server, STATUS, kRead, xdr_kv_status_result, &kv_status_result::kv_status_result_u,
              self);
  set_replies(server, WATCH, kRead, xdr_kv_watch_result, &kv_watch_result::kv_watch_result_u, self);
  set_replies(server, LEASE_GRANT, kWrite, xdr_kv_number_result,
              &kv_number_result::kv_number_result_u, self);
  set_replies(server, LEASE_RENEW, kWrite, xdr_kv_lease_renew_result,
              &kv_lease_renew_result::kv_lease_renew_result_u, self);
  set_replies(server, LEASE_REVOKE, kWrite, xdr_kv_number_result,
              &kv_number_result::kv_number_result_u, self);
  set_replies(server, LEASE_READ, kRead, xdr_kv_lease_read_result,
              &kv_lease_read_result::kv_lease_read_result_u, self);
  set_replies(server, COMPACT, kWrite, xdr_kv_number_result, &kv_number_result::kv_number_result_u,
              self);
  set_replies(server, WHOAMI, kRead, xdr_kv_whoami_result, &kv_whoami_result::kv_whoami_result_u,
              self);
  set_replies(server, HEALTH, kRead, xdr_kv_health_result, &kv_health_result::kv_health_result_u,
              self);
  server.make_urgent(KV_PROG, KV_V1, LEASE_RENEW);
  // Access rules allow no write over UDP, and a remembered reply would pass them by.
  if (access != nullptr) {
    requests.enforce(*access);
    add_access_metrics(requests, metrics);
    return;
  }
  // The procedures that can write: plain rpcgen stubs give their writes no operation id.
  for (const std::uint32_t procedure : {PUT, DEL, TXN, LEASE_GRANT, LEASE_REVOKE}) {
    server.remember_duplicates(KV_PROG, KV_V1, procedure);
  }
}

extern "C" {

bool_t put_1_svc(kv_put_args* args, kv_put_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_put_result, &kv_put_result::kv_put_result_u, put);
}

bool_t get_1_svc(kv_get_args* args, kv_get_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_get_result, &kv_get_result::kv_get_result_u, get);
}

bool_t del_1_svc(kv_del_args* args, kv_del_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_del_result, &kv_del_result::kv_del_result_u, del);
}

bool_t txn_1_svc(kv_transact_args* args, kv_transact_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_transact_result,
               &kv_transact_result::kv_transact_result_u, transact);
}

bool_t range_1_svc(kv_range_args* args, kv_range_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_range_result, &kv_range_result::kv_range_result_u,
               range);
}

bool_t session_1_svc(kv_session_args* args, kv_session_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_session_result,
               &kv_session_result::kv_session_result_u, session);
}

bool_t members_1_svc(kv_members_args* args, kv_members_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_members_result,
               &kv_members_result::kv_members_result_u, &MemberService::members);
}

bool_t change_members_1_svc(kv_change_members_args* args, kv_change_members_result* result,
                            svc_req* request) {
  return serve(request, *args, result, xdr_kv_change_members_result,
               &kv_change_members_result::kv_change_members_result_u, &MemberService::change);
}

bool_t join_1_svc(kv_join_args* args, kv_join_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_join_result, &kv_join_result::kv_join_result_u,
               &MemberService::join);
}

bool_t watch_1_svc(kv_watch_args* args, kv_watch_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_watch_result, &kv_watch_result::kv_watch_result_u,
               watch);
}

bool_t lease_grant_1_svc(kv_lease_grant_args* args, kv_number_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_number_result, &kv_number_result::kv_number_result_u,
               grant_lease);
}

bool_t lease_renew_1_svc(kv_lease_renew_args* args, kv_lease_renew_result* result,
                         svc_req* request) {
  return serve(request, *args, result, xdr_kv_lease_renew_result,
               &kv_lease_renew_result::kv_lease_renew_result_u, renew_leases);
}

bool_t lease_revoke_1_svc(kv_lease_revoke_args* args, kv_number_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_number_result, &kv_number_result::kv_number_result_u,
               revoke_lease);
}

bool_t lease_read_1_svc(kv_lease_read_args* args, kv_lease_read_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_lease_read_result,
               &kv_lease_read_result::kv_lease_read_result_u, read_leases);
}

bool_t compact_1_svc(kv_compact_args* args, kv_number_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_number_result, &kv_number_result::kv_number_result_u,
               compact);
}

bool_t replicas_1_svc(kv_replicas_args* args, kv_replicas_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_replicas_result,
               &kv_replicas_result::kv_replicas_result_u, &StatusService::replicas);
}

bool_t status_1_svc(kv_status_args* args, kv_status_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_status_result, &kv_status_result::kv_status_result_u,
               &StatusService::status);
}

bool_t whoami_1_svc(kv_whoami_args* args, kv_whoami_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_whoami_result, &kv_whoami_result::kv_whoami_result_u,
               whoami);
}

bool_t health_1_svc(kv_health_args* args, kv_health_result* result, svc_req* request) {
  return serve(request, *args, result, xdr_kv_health_result, &kv_health_result::kv_health_result_u,
               health);
}

int kv_prog_1_freeresult(SVCXPRT* /*transport*/, xdrproc_t routine, caddr_t result) {
  xdr_free(routine, result);
  return TRUE;
}

}  // extern "C"

}  // namespace rkv::service
