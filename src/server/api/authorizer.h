#pragma once

#include <optional>
#include <string>

#include "base/status.h"
#include "model/access/access_rules.h"
#include "model/cluster/cluster.h"
#include "model/kv/lease_table.h"
#include "os/net/zones.h"
#include "server/api/request.h"

namespace rkv::api {

// Decides what a caller may do, from the access rules, the members and the owner of a lease.
// Without rules, the zone of the caller's address decides, and leases have no owners. Pure: it logs
// and counts nothing.
class Authorizer {
 public:
  // The cluster must outlive the object. Its members may change.
  explicit Authorizer(const Cluster& cluster) : cluster_(cluster) {}

  // From now on only what these rules grant is allowed. They must outlive the object; their owner
  // may assign new ones.
  void enforce(const access::AccessRules& rules) { rules_ = &rules; }
  // Until this call, every address is trusted. The zones must outlive the object.
  void enforce(const net::Zones& zones) { zones_ = &zones; }
  bool has_rules() const { return rules_ != nullptr; }
  const access::AccessRules* rules() const { return rules_; }  // null without rules
  // False if the caller may do everything, so that check() need not know the call.
  bool restricts(const net::Address& address) const {
    return has_rules() || zone_of(address) != net::Zone::kTrusted;
  }

  // kDenied, with a reason that names the caller and the missing right.
  Status check(const Caller& caller, const access::Needs& needs) const;
  // kDenied unless the lease is open to the caller, and the caller has `right`, if one is given, on
  // all its keys.
  Status check_lease(const Caller& caller, const char* procedure,
                     std::optional<access::Right> right, kv::LeaseId id,
                     const kv::LeaseTable::Row& row) const;
  bool is_admin(const Caller& caller) const {
    return has_rules() ? rules_->is_admin(caller) : !restricts(caller.address);
  }
  access::Rights rights_of(const Caller& caller) const;
  // Whether the caller may ask for the status and the members.
  bool is_known(const Caller& caller) const { return check(caller, {}).ok(); }

  // The owner of the leases that this caller is granted.
  std::string owner_name_of(const Caller& caller) const {
    return access::owner_name_of(caller, rules_);
  }
  // The caller as kv::Lease::is_open_to() takes it: empty for an admin.
  std::string lease_user_of(const Caller& caller) const;
  // Whose share a call uses: the name that a rule matches, or else the address.
  std::string account_of(const Caller& caller) const;
  // For messages: see access::describe_caller().
  std::string describe(const Caller& caller) const;

 private:
  net::Zone zone_of(const net::Address& address) const {
    return zones_ == nullptr ? net::Zone::kTrusted : zones_->of(address);
  }
  // The caller, with Caller::is_outsider.
  Caller with_membership(Caller caller) const;

  const Cluster& cluster_;
  const access::AccessRules* rules_ = nullptr;
  const net::Zones* zones_ = nullptr;
};

}  // namespace rkv::api
