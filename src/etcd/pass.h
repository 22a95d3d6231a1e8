#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/access_rules.h"
#include "etcd/backend.h"
#include "etcd/call.h"
#include "etcd/demand.h"
#include "etcd/door.h"

namespace rkv::etcd {

// The client of one call, and its rights under the present files. A call with a token is that user
// alone; else its certificate and its address count. A value, for the loop's thread.
class Pass {
 public:
  // `door` and `backend` must outlive all copies.
  Pass(const Door& door, Backend& backend, const Call& call)
      : door_(&door),
        backend_(&backend),
        origin_(door.rules() == nullptr ? nullptr : call.origin),
        token_(door.users().empty() ? "" : call.token) {}

  bool checks_nothing() const { return origin_ == nullptr; }
  bool has_void_token() const;
  // kBadToken, kNoUserName or kNoPermission. The log gets the missing right. The leases of the
  // demand are not looked at.
  Error check(const Demand& demand) const;
  Error check_keys(std::string_view method, api::Right right,
                   const std::vector<std::string>& keys) const;
  // The same with the leases, whose keys it reads unless the client may write all keys. `done`
  // runs once, perhaps before this returns.
  void admit(Demand demand, std::function<void(const Error& error)> done) const;

 private:
  api::Caller caller() const;
  void check_leases(Demand demand, std::string keys_after,
                    std::function<void(const Error& error)> done) const;

  const Door* door_;
  Backend* backend_;
  std::shared_ptr<const Origin> origin_;
  std::string token_;
};

}  // namespace rkv::etcd
