#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "etcd/auth/users.h"
#include "model/access/access_rules.h"

namespace rkv::etcd {

// The files of --access and --users: who may call the gateway. For one thread.
class AuthConfig {
 public:
  // Without files, everybody has all rights of the gateway.
  AuthConfig() = default;
  AuthConfig(access::AccessRules rules, Users users)
      : rules_(std::move(rules)), users_(std::move(users)) {}
  // An empty path: there is no such file. kInvalid, with a reason that names the option.
  static Result<AuthConfig> load(const std::string& access_file, const std::string& users_file);
  // Puts in force what load() has read again, and logs the outcome. After a failure the rules and
  // the users stay as they were.
  void take(Result<AuthConfig> next, Logger& logger);
  // kInvalid if a line of the users can never match. A reload refuses such a file. A start takes
  // it, as earlier releases did.
  Status check_users() const;
  // Logs a warning for such lines, and for doubtful rules.
  void log_doubts(Logger& logger) const;

  // Null without --access.
  const access::AccessRules* rules() const { return rules_ ? &*rules_ : nullptr; }
  const Users& users() const { return users_; }
  bool has_reload_failed() const { return has_reload_failed_; }

 private:
  std::optional<access::AccessRules> rules_;
  Users users_;
  std::vector<std::string> doubtful_rules_;
  bool has_reload_failed_ = false;
};

}  // namespace rkv::etcd
