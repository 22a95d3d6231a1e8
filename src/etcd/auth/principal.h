#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "etcd/auth/auth_config.h"
#include "etcd/auth/denial_log.h"
#include "etcd/auth/required_rights.h"
#include "etcd/proto/call.h"
#include "etcd/upstream/upstream.h"
#include "model/access/access_rules.h"

namespace rkv::etcd {

// The client of one call, and its rights under the present files. A call with a token is that user
// alone; else its certificate and its address count. A value, for the loop's thread.
class Principal {
 public:
  // The first three arguments must outlive all copies.
  Principal(const AuthConfig& auth, DenialLog& denials, Upstream& upstream, const Call& call)
      : auth_(&auth),
        denials_(&denials),
        upstream_(&upstream),
        origin_(auth.rules() == nullptr ? nullptr : call.origin),
        token_(auth.users().empty() ? "" : call.token) {}

  bool checks_nothing() const { return origin_ == nullptr; }
  bool has_void_token() const;
  // kBadToken, kNoUserName or kNoPermission. The log gets the missing right. The leases of
  // `rights` are not looked at.
  Error check(const RequiredRights& rights) const;
  Error check_keys(std::string_view method, access::Right right,
                   const std::vector<std::string>& keys) const;
  // The same with the leases, whose keys it reads unless the client may write all keys. `done`
  // runs once, perhaps before this returns.
  void admit(RequiredRights rights, std::function<void(const Error& error)> done) const;

 private:
  struct LeaseCheck;

  access::Caller caller() const;
  void check_next_lease(const std::shared_ptr<LeaseCheck>& check) const;
  void check_lease(const std::shared_ptr<LeaseCheck>& check, client::LeaseQuery query) const;

  const AuthConfig* auth_;
  DenialLog* denials_;
  Upstream* upstream_;
  std::shared_ptr<const Origin> origin_;
  std::string token_;
};

}  // namespace rkv::etcd
