#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/time.h"
#include "etcd/auth/users.h"
#include "etcd/proto/errors.h"
#include "etcd/upstream/environment.h"

namespace rkv::etcd {

// Checks passwords. A hash takes tens of milliseconds, so a thread of its own makes them, and a
// right password is hashed only once. For the loop's thread.
class Logins {
 public:
  static constexpr std::size_t kPasswordSizeMax = 511;
  static constexpr std::size_t kHashesMax = 64;  // that wait
  // An address may miss so often at once, and then once in kMissCost.
  static constexpr int kMissesMax = 10;
  static constexpr Duration kMissCost = seconds(1);
  static constexpr std::size_t kAddressesMax = 4096;  // further ones share one allowance

  // `environment` must outlive the object.
  explicit Logins(Environment& environment);

  // `done` runs once, perhaps before this returns. Its errors are kBadLogin and kTooManyLogins.
  using Done = std::function<void(const Error& error, const std::string& token)>;
  void log_in(const Users& users, const std::string& host, const std::string& name,
              const std::string& password, Done done);

 private:
  struct Attempt {
    std::string debtor;
    User user;
    std::vector<Done> waiting;  // equal attempts share one hash
  };

  std::string debtor_for(const std::string& host);
  void finish(const std::string& digest, bool is_right);

  Environment& environment_;
  const std::string digest_key_;
  std::map<std::string, std::string> right_digests_;  // by user: of the last right password
  std::map<std::string, Attempt> attempts_;           // by digest
  std::map<std::string, TimePoint> debts_;            // by address: when its misses are paid off
  const std::unique_ptr<Worker> hasher_;
};

}  // namespace rkv::etcd
