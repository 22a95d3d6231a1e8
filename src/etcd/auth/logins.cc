#include "etcd/auth/logins.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "model/access/access_file.h"

namespace rkv::etcd {

Logins::Logins(Environment& environment)
    : environment_(environment),
      digest_key_(environment.random_secret()),
      hasher_(environment.make_worker()) {}

Logins::Pair Logins::debtor_for(const Pair& from, bool is_user) {
  if (debts_.size() < kPairsMax || debts_.contains(from)) return from;
  const TimePoint now = environment_.timers().now();
  std::erase_if(debts_, [now](const auto& each) { return each.second <= now; });
  return debts_.size() < kPairsMax ? from : Pair{{}, is_user ? from.second : ""};
}

// The rate limit comes before the cache of right passwords. Otherwise a client could guess against
// that cache without limit. An attempt counts as a miss until its hash shows that it is right.
void Logins::log_in(const Users& users, const std::string& host, const std::string& name,
                    const std::string& password, Done done) {
  const User* const known = users.named(name);
  const Pair from{host, name.substr(0, access::kAccessNameSizeMax + 1)};
  const Pair debtor = debtor_for(from, known != nullptr);
  const TimePoint now = environment_.timers().now();
  const TimePoint paid_at = debts_.contains(debtor) ? std::max(debts_.at(debtor), now) : now;
  if (paid_at - now > kMissCost * (kMissesMax - 1)) return done(kTooManyLogins, {});
  if (password.size() > kPasswordSizeMax || password.contains('\0')) {
    return done(kBadLogin, {});
  }
  const User user = known != nullptr ? *known : User{{}, users.first().hash, {}};
  const std::string digest = keyed_digest(digest_key_, password + '\0' + user.hash + '\0' + name);
  if (known != nullptr && right_digests_[name] == digest) return done({}, user.token);
  if (const auto equal = attempts_.find(digest); equal != attempts_.end()) {
    return equal->second.waiting.push_back(std::move(done));
  }
  debts_[debtor] = paid_at + kMissCost;
  enqueue(digest, {from, debtor, user, password, {std::move(done)}});
}

// The rank of an attempt is the number of those under way with its address, plus those with its
// name. So a flood from one address, or for one user, waits behind other logins.
void Logins::enqueue(const std::string& digest, Attempt attempt) {
  std::size_t rank = 0;
  for (const auto& [key, other] : attempts_) {
    if (other.from.first == attempt.from.first) ++rank;
    if (other.from.second == attempt.from.second) ++rank;
  }
  attempts_[digest] = std::move(attempt);
  queue_.emplace(rank, digest);
  if (queue_.size() > kHashesMax)
    finish(queue_.extract(std::prev(queue_.end())).mapped(), kTooManyLogins);
  hash_next();
}

void Logins::hash_next() {
  if (queue_.empty() || std::exchange(is_hashing_, true)) return;
  const std::string digest = queue_.extract(queue_.begin()).mapped();
  const Attempt& attempt = attempts_.at(digest);
  const auto is_right = std::make_shared<bool>();
  const auto hash = [this, is_right, user = attempt.user, password = attempt.password] {
    *is_right = environment_.is_password_of(user.hash, password) && !user.name.empty();
  };
  hasher_->run(hash, [this, digest, is_right] {
    is_hashing_ = false;
    finish(digest, *is_right ? Error() : kBadLogin);
    hash_next();
  });
}

void Logins::finish(const std::string& digest, const Error& error) {
  const Attempt attempt = std::move(attempts_.extract(digest).mapped());
  if (error.ok()) right_digests_[attempt.user.name] = digest;
  const auto debt = debts_.find(attempt.debtor);
  if (error.ok() && debt != debts_.end()) debt->second.ns -= kMissCost.ns;
  for (const Done& done : attempt.waiting) done(error, error.ok() ? attempt.user.token : "");
}

}  // namespace rkv::etcd
