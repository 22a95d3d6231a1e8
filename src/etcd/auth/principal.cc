#include "etcd/auth/principal.h"

#include <utility>

namespace rkv::etcd {

bool Principal::has_void_token() const {
  return !token_.empty() && auth_->users().with_token(token_) == nullptr;
}

access::Caller Principal::caller() const {
  access::Caller caller{origin_->address, net::Transport::kTcp,
                        origin_->tls ? &*origin_->tls : nullptr};
  const User* const user = token_.empty() ? nullptr : auth_->users().with_token(token_);
  if (user != nullptr) caller.user = user->name;
  return caller;
}

Error Principal::check(const RequiredRights& rights) const {
  using enum access::Needs::Standing;
  if (checks_nothing() || rights.standing == kNone) return {};
  const access::Caller client = caller();
  if (!token_.empty() && client.user.empty()) return kBadToken;
  const Status status = auth_->rules()->check(client, rights.needs());
  if (status.ok()) return {};
  const bool should_log_in = token_.empty() && !auth_->users().empty() &&
                             !auth_->rules()->check(client, {.standing = kOwnLine}).ok();
  if (should_log_in) return kNoUserName;
  denials_->add(origin_->address.host(), status.reason());
  return kNoPermission;
}

Error Principal::check_keys(std::string_view method, access::Right right,
                            const std::vector<std::string>& keys) const {
  if (checks_nothing()) return {};
  RequiredRights rights{method};
  for (const std::string& key : keys) rights.keys.push_back({right, {key, {}}, true});
  return check(rights);
}

void Principal::admit(RequiredRights rights, std::function<void(const Error& error)> done) const {
  const Error error = check(rights);
  if (!error.ok() || checks_nothing() || rights.leases.empty() ||
      auth_->rules()->check(caller(), {.keys = {{access::Right::kWrite, {}, {}}}}).ok()) {
    return done(error);
  }
  rights.keys.clear();
  check_leases(std::move(rights), {}, std::move(done));
}

// A lease that does not exist passes: the call itself then says so.
void Principal::check_leases(RequiredRights rights, std::string keys_after,
                             std::function<void(const Error& error)> done) const {
  if (rights.leases.empty()) return done({});
  const client::ReadLeases read{{rights.leases.back(), false, true, std::move(keys_after)}};
  auto take = [self = *this, rights = std::move(rights),
               done = std::move(done)](const client::LeasesOutcome& lease) mutable {
    const bool is_answer = lease.status.ok() || lease.status.code() == StatusCode::kNotFound;
    const Error error = is_answer
                            ? self.check_keys(rights.method, access::Right::kWrite, lease.page.keys)
                            : self.upstream_->error_for(lease.status);
    if (!error.ok()) return done(error);
    const bool has_more = lease.page.more && !lease.page.keys.empty();
    if (!has_more) rights.leases.pop_back();
    self.check_leases(std::move(rights), has_more ? lease.page.keys.back() : "", std::move(done));
  };
  upstream_->call(Channel::kRenewals, read, std::move(take));
}

}  // namespace rkv::etcd
