// WHOAMI and HEALTH: a client checks its own rights, and the cluster.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "server/service/client_call.h"
#include "server/service/procedures.h"

namespace rkv::service {

void whoami(api::Requests& requests, const kv_whoami_args& /*args*/,
            rpc::Reply<kv_whoami_result> reply) {
  const api::Caller caller = caller_of(reply);
  const access::Rights rights = requests.authorizer().rights_of(caller);
  std::vector<kv_grant> grants;
  for (const auto& [prefix, grant] : rights.grants) {
    if (grants.size() == KV_WHOAMI_MAX) break;
    if (prefix.size() > bounds_of(caller.takes_large).key_size) continue;
    grants.push_back({{static_cast<u_int>(prefix.size()), const_cast<char*>(prefix.data())},
                      grant.may_read ? TRUE : FALSE,
                      grant.may_write ? TRUE : FALSE});
  }
  std::vector<kv_host> names;
  if (caller.tls != nullptr) {
    for (const std::string& name : caller.tls->names) names.push_back(wire::string_to_wire(name));
  }
  const std::string address = caller.address.host();
  kv_whoami_result result{};
  result.status = KV_OK;
  kv_whoami_ok& ok = result.kv_whoami_result_u.ok;
  ok.address = wire::string_to_wire(address);
  ok.uses_tls = caller.tls != nullptr ? TRUE : FALSE;
  ok.has_certificate = caller.tls != nullptr && caller.tls->has_certificate ? TRUE : FALSE;
  ok.names = {std::min<u_int>(static_cast<u_int>(names.size()), KV_WHOAMI_MAX), names.data()};
  ok.is_replica = caller.is_replica() ? TRUE : FALSE;
  ok.has_rules = requests.authorizer().has_rules() ? TRUE : FALSE;
  ok.is_admin = rights.is_admin ? TRUE : FALSE;
  ok.grants = {static_cast<u_int>(grants.size()), grants.data()};
  ok.more = grants.size() < rights.grants.size() ? TRUE : FALSE;
  reply.send(result);
}

void health(api::Requests& requests, const kv_health_args& args,
            rpc::Reply<kv_health_result> reply) {
  const api::Caller caller = caller_of(reply);
  const bool only_removes = args.write != FALSE && !requests.backend().guarantees().atomic;
  requests.try_health(caller, args.write != FALSE,
                      [self = requests.cluster().self, only_removes,
                       reply = std::move(reply)](const Status& status) mutable {
                        if (!status.ok()) {
                          return send_failure(reply, &kv_health_result::kv_health_result_u, status,
                                              self);
                        }
                        kv_health_result result{};
                        result.status = KV_OK;
                        result.kv_health_result_u.ok.only_removes = only_removes ? TRUE : FALSE;
                        reply.send(result);
                      });
}

}  // namespace rkv::service
