#include "etcd/auth/principal.h"

#include <algorithm>
#include <utility>

namespace rkv::etcd {

// The leases of one request. Several lanes read their keys, each one lease at a time.
struct Principal::LeaseCheck {
  static constexpr std::size_t kLanesMax = 32;
  // With more calls under way, a check has one lane. So checks leave room for renewals.
  static constexpr std::size_t kCallsForAllLanesMax = 4096;

  std::string_view method;
  std::vector<kv::LeaseId> unread;
  std::function<void(const Error& error)> done;
  std::size_t lanes = 0;
  Error error = {};
};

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
  if (!token_.empty() && client.user.empty()) {
    denials_->add_token(origin_->address.host(), auth_->users().named_by(token_));
    return kBadToken;
  }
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
  const bool is_busy =
      upstream_->calls_under_way(Channel::kRenewals) > LeaseCheck::kCallsForAllLanesMax;
  const std::size_t lanes = is_busy ? 1 : std::min(rights.leases.size(), LeaseCheck::kLanesMax);
  const auto leases = std::make_shared<LeaseCheck>(
      LeaseCheck{rights.method, std::move(rights.leases), std::move(done), lanes});
  for (std::size_t i = 0; i < lanes; ++i) check_next_lease(leases);
}

void Principal::check_next_lease(const std::shared_ptr<LeaseCheck>& check) const {
  if (check->unread.empty() || !check->error.ok()) {
    if (--check->lanes == 0) check->done(check->error);
    return;
  }
  check_lease(check, {.id = check->unread.back(), .wants_keys = true});
  check->unread.pop_back();
}

// A lease that does not exist passes: the call itself then says so.
void Principal::check_lease(const std::shared_ptr<LeaseCheck>& check,
                            client::LeaseQuery query) const {
  auto on_answer = [*this, check, id = query.id](const client::LeasesOutcome& lease) {
    const bool is_answer = lease.status.ok() || lease.status.code() == StatusCode::kNotFound;
    if (check->error.ok()) {
      check->error = is_answer ? check_keys(check->method, access::Right::kWrite, lease.page.keys)
                               : upstream_->error_for(lease.status);
    }
    if (!check->error.ok() || !lease.page.more) return check_next_lease(check);
    check_lease(check, {id, false, true, lease.page.keys.back()});
  };
  upstream_->call(Channel::kRenewals, client::ReadLeases{std::move(query)}, std::move(on_answer));
}

}  // namespace rkv::etcd
