// The procedures of kv.x that the bench does not call: rpcgen's dispatchers name them all.

#include <kv.h>

namespace {

template <typename T>
bool_t refuse(T* result, svc_req* request) {
  *result = {};
  svcerr_noproc(request->rq_xprt);
  return FALSE;
}

}  // namespace

extern "C" {

bool_t del_1_svc(kv_del_args* /*args*/, kv_del_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t replicas_1_svc(kv_replicas_args* /*args*/, kv_replicas_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t status_1_svc(kv_status_args* /*args*/, kv_status_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t txn_1_svc(kv_transact_args* /*args*/, kv_transact_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t range_1_svc(kv_range_args* /*args*/, kv_range_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t session_1_svc(kv_session_args* /*args*/, kv_session_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t members_1_svc(kv_members_args* /*args*/, kv_members_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t change_members_1_svc(kv_change_members_args* /*args*/, kv_change_members_result* result,
                            svc_req* request) {
  return refuse(result, request);
}

bool_t join_1_svc(kv_join_args* /*args*/, kv_join_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t watch_1_svc(kv_watch_args* /*args*/, kv_watch_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t lease_grant_1_svc(kv_lease_grant_args* /*args*/, kv_number_result* result,
                         svc_req* request) {
  return refuse(result, request);
}

bool_t lease_renew_1_svc(kv_lease_renew_args* /*args*/, kv_lease_renew_result* result,
                         svc_req* request) {
  return refuse(result, request);
}

bool_t lease_revoke_1_svc(kv_lease_revoke_args* /*args*/, kv_number_result* result,
                          svc_req* request) {
  return refuse(result, request);
}

bool_t lease_read_1_svc(kv_lease_read_args* /*args*/, kv_lease_read_result* result,
                        svc_req* request) {
  return refuse(result, request);
}

bool_t compact_1_svc(kv_compact_args* /*args*/, kv_number_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t whoami_1_svc(kv_whoami_args* /*args*/, kv_whoami_result* result, svc_req* request) {
  return refuse(result, request);
}

bool_t health_1_svc(kv_health_args* /*args*/, kv_health_result* result, svc_req* request) {
  return refuse(result, request);
}

}  // extern "C"
