#include "etcd/pass.h"

#include <utility>

namespace rkv::etcd {

bool Pass::has_void_token() const {
  return !token_.empty() && door_->users().with_token(token_) == nullptr;
}

api::Caller Pass::caller() const {
  api::Caller caller{origin_->address, net::Transport::kTcp,
                     origin_->tls ? &*origin_->tls : nullptr};
  const User* const user = token_.empty() ? nullptr : door_->users().with_token(token_);
  if (user != nullptr) caller.user = user->name;
  return caller;
}

Error Pass::check(const Demand& demand) const {
  using enum api::Needs::Standing;
  if (checks_nothing() || demand.standing == kNone) return {};
  const api::Caller client = caller();
  if (!token_.empty() && client.user.empty()) return kBadToken;
  const Status status = door_->rules()->check(client, demand.needs());
  if (status.ok()) return {};
  const bool should_log_in = token_.empty() && !door_->users().empty() &&
                             !door_->rules()->check(client, {.standing = kOwnLine}).ok();
  if (should_log_in) return kNoUserName;
  backend_->note_denial(origin_->address.host(), status.reason());
  return kNoPermission;
}

Error Pass::check_keys(std::string_view method, api::Right right,
                       const std::vector<std::string>& keys) const {
  if (checks_nothing()) return {};
  Demand demand{method};
  for (const std::string& key : keys) demand.keys.push_back({right, {key, {}}, true});
  return check(demand);
}

void Pass::admit(Demand demand, std::function<void(const Error& error)> done) const {
  const Error error = check(demand);
  if (!error.ok() || checks_nothing() || demand.leases.empty() ||
      door_->rules()->check(caller(), {.keys = {{api::Right::kWrite, {}, {}}}}).ok()) {
    return done(error);
  }
  demand.keys.clear();
  check_leases(std::move(demand), {}, std::move(done));
}

// A lease that does not exist passes: the call itself then says so.
void Pass::check_leases(Demand demand, std::string keys_after,
                        std::function<void(const Error& error)> done) const {
  if (demand.leases.empty()) return done({});
  const client::ReadLeases read{{demand.leases.back(), false, true, std::move(keys_after)}};
  auto take = [self = *this, demand = std::move(demand),
               done = std::move(done)](const client::LeasesOutcome& lease) mutable {
    const bool is_answer = lease.status.ok() || lease.status.code() == StatusCode::kNotFound;
    const Error error = is_answer
                            ? self.check_keys(demand.method, api::Right::kWrite, lease.page.keys)
                            : self.backend_->error_for(lease.status);
    if (!error.ok()) return done(error);
    const bool has_more = lease.page.more && !lease.page.keys.empty();
    if (!has_more) demand.leases.pop_back();
    self.check_leases(std::move(demand), has_more ? lease.page.keys.back() : "", std::move(done));
  };
  backend_->renewals().call(read, std::move(take));
}

}  // namespace rkv::etcd
