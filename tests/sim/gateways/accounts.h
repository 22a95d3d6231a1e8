#pragma once

#include <fmt/format.h>

#include <string>

#include "etcd/auth/auth_config.h"

namespace rkv::sim::gateways {

// The files of --access and --users, which have a new version at each reload. "root" is an admin,
// and "app" may use all keys of the clients. "guest" gets new passwords, and loses and regains the
// right to read.

inline std::string password_of(const std::string& user, int version) {
  return user + (user == "guest" ? std::to_string(version / 4) : "");
}
inline bool may_guest_read(int version) { return version % 3 != 2; }

// It has the form of a hash, and costs no time.
inline std::string fake_hash_of(const std::string& password) {
  return fmt::format("$5$salt${:.<43}", password);
}

inline etcd::AuthConfig auth_config_of(int version) {
  std::string users;
  for (const char* const user : {"root", "app", "guest"}) {
    users += fmt::format("{}:{}\n", user, fake_hash_of(password_of(user, version)));
  }
  const std::string rules = fmt::format(
      "user root admin\nuser app read,write k/\nuser app read,write lock/\nuser guest read {}\n",
      may_guest_read(version) ? "k/" : "other/");
  return {access::AccessRules(access::parse_access_file(rules, "access").value()),
          etcd::Users::parse(users, "users").value()};
}

}  // namespace rkv::sim::gateways
