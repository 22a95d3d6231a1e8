#include "etcd/auth/logins.h"

#include <algorithm>
#include <utility>

namespace rkv::etcd {

Logins::Logins(Environment& environment)
    : environment_(environment),
      digest_key_(environment.random_secret()),
      hasher_(environment.make_worker()) {}

std::string Logins::debtor_for(const std::string& host) {
  if (debts_.contains(host) || debts_.size() < kAddressesMax) return host;
  std::erase_if(debts_,
                [this](const auto& each) { return each.second <= environment_.timers().now(); });
  return debts_.size() < kAddressesMax ? host : "";
}

// The allowance comes before the digest, or guesses would be free. An unknown user costs a hash
// too.
void Logins::log_in(const Users& users, const std::string& host, const std::string& name,
                    const std::string& password, Done done) {
  const std::string debtor = debtor_for(host);
  TimePoint& paid_at = debts_[debtor];
  paid_at = std::max(paid_at, environment_.timers().now());
  if (paid_at - environment_.timers().now() > kMissCost * (kMissesMax - 1))
    return done(kTooManyLogins, {});
  if (password.size() > kPasswordSizeMax || password.find('\0') != std::string::npos) {
    return done(kBadLogin, {});
  }
  const User* const known = users.named(name);
  const User user = known != nullptr ? *known : User{{}, users.first().hash, {}};
  const std::string digest = keyed_digest(digest_key_, password + '\0' + user.hash + '\0' + name);
  if (known != nullptr && right_digests_[name] == digest) return done({}, user.token);
  if (const auto equal = attempts_.find(digest); equal != attempts_.end()) {
    return equal->second.waiting.push_back(std::move(done));
  }
  paid_at = paid_at + kMissCost;
  if (attempts_.size() == kHashesMax) return done(kTooManyLogins, {});
  attempts_[digest] = {debtor, user, {std::move(done)}};
  const auto is_right = std::make_shared<bool>();
  hasher_->run([this, is_right, hash = user.hash,
                password] { *is_right = environment_.is_password_of(hash, password); },
               [this, digest, is_right] { finish(digest, *is_right); });
}

void Logins::finish(const std::string& digest, bool is_right) {
  const Attempt attempt = std::move(attempts_.extract(digest).mapped());
  is_right = is_right && !attempt.user.name.empty();
  if (is_right) right_digests_[attempt.user.name] = digest;
  const auto debt = debts_.find(attempt.debtor);
  if (is_right && debt != debts_.end()) debt->second.ns -= kMissCost.ns;
  for (const Done& done : attempt.waiting) {
    is_right ? done({}, attempt.user.token) : done(kBadLogin, {});
  }
}

}  // namespace rkv::etcd
