#include "server/api/authorizer.h"

#include <algorithm>
#include <vector>

#include "model/access/zone_rules.h"
#include "store/machine/lease_evaluation.h"

namespace rkv::api {

Status Authorizer::check(const Caller& caller, const access::Needs& needs) const {
  return has_rules() ? rules_->check(with_membership(caller), needs)
                     : access::check_zone(zone_of(caller.address), caller, needs);
}

access::Rights Authorizer::rights_of(const Caller& caller) const {
  return has_rules() ? rules_->rights_of(caller) : access::rights_in(zone_of(caller.address));
}

Status Authorizer::check_lease(const Caller& caller, const char* procedure,
                               std::optional<access::Right> right, kv::LeaseId id,
                               const kv::LeaseTable::Row& row) const {
  if (!has_rules() || is_admin(caller)) return {};
  const std::string user = owner_name_of(caller);
  if (!row.lease.is_open_to(user)) return kv::lease_of_another(id, user);
  return right ? rules_->check(caller, procedure, *right, id, row.keys) : Status();
}

std::string Authorizer::lease_user_of(const Caller& caller) const {
  return is_admin(caller) ? std::string() : owner_name_of(caller);
}

std::string Authorizer::account_of(const Caller& caller) const {
  const std::string* const name = rules_ == nullptr ? nullptr : rules_->matched_name(caller);
  if (name != nullptr) return *name;
  return caller.address.raw_size() == 0 ? "a lost connection" : caller.address.host();
}

std::string Authorizer::describe(const Caller& caller) const {
  if (rules_ == nullptr && caller.names().empty()) return account_of(caller);
  return access::describe_caller(with_membership(caller), rules_);
}

// A single replica that never had a peer may be listed under a host that its certificate lacks.
Caller Authorizer::with_membership(Caller caller) const {
  if (!caller.is_replica()) return caller;
  const auto is_named = [&caller](const ReplicaAddress& each) {
    return caller.tls->is_named(each.host);
  };
  const std::vector<Member>& members = cluster_.members.members;
  caller.is_outsider = members.empty() ? cluster_.replicas.size() > 1 &&
                                             std::ranges::none_of(cluster_.replicas, is_named)
                                       : std::ranges::none_of(members, is_named, &Member::address);
  return caller;
}

}  // namespace rkv::api
