#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "etcd/auth/users.h"
#include "etcd/proto/errors.h"
#include "etcd/upstream/environment.h"

namespace rkv::etcd {

// Checks passwords. A hash takes tens of milliseconds, so a thread of its own makes them, and a
// right password is hashed only once. For the loop's thread.
//
// Many clients may share an address, as behind a proxy. So guesses are limited for each pair of an
// address and a name. Names that do not exist are treated alike, so that no answer betrays them.
class Logins {
 public:
  static constexpr std::size_t kPasswordSizeMax = 511;
  // That wait. Beyond it, the last one in the queue is refused.
  static constexpr std::size_t kHashesMax = 1024;
  // A pair may miss so often at once, and then once in kMissCost.
  static constexpr int kMissesMax = 10;
  static constexpr Duration kMissCost = seconds(1);
  // Further pairs share one allowance for each user, and one for all other names.
  static constexpr std::size_t kPairsMax = 4096;

  // `environment` must outlive the object.
  explicit Logins(Environment& environment);

  // `done` runs once, perhaps before this returns. Its errors are kBadLogin and kTooManyLogins.
  using Done = std::function<void(const Error& error, const std::string& token)>;
  void log_in(const Users& users, const std::string& host, const std::string& name,
              const std::string& password, Done done);

 private:
  using Pair = std::pair<std::string, std::string>;  // an address and a name
  struct Attempt {
    Pair from;
    Pair debtor;
    User user;
    std::string password;
    std::vector<Done> waiting;  // equal attempts share one hash
  };

  Pair debtor_for(const Pair& from, bool is_user);
  void enqueue(const std::string& digest, Attempt attempt);
  void hash_next();
  void finish(const std::string& digest, const Error& error);

  Environment& environment_;
  const std::string digest_key_;
  std::map<std::string, std::string> right_digests_;  // by user: of the last right password
  std::map<std::string, Attempt> attempts_;           // by digest
  // The digests that wait, by their rank.
  std::multimap<std::size_t, std::string> queue_;
  bool is_hashing_ = false;
  std::map<Pair, TimePoint> debts_;  // when its misses are paid off
  const std::unique_ptr<Worker> hasher_;
};

}  // namespace rkv::etcd
