#include "etcd/auth/auth_config.h"

#include <sys/stat.h>

#include <utility>
#include <vector>

#include "model/access/users_file.h"
#include "os/net/files.h"

namespace rkv::etcd {
namespace {

Result<Users> read_users(const std::string& path) {
  Result<std::string> bytes = net::read_file(path, access::kUsersFileSizeMax);
  if (!bytes.ok()) return Status::invalid("--users " + bytes.status().reason());
  struct stat facts = {};
  if (stat(path.c_str(), &facts) == 0 && (facts.st_mode & S_IROTH) != 0) {
    return Status::invalid("--users " + path +
                           ": everybody can read it, and so log in as any user: chmod o-r");
  }
  return Users::parse(std::move(bytes).value(), path);
}

}  // namespace

Result<AuthConfig> AuthConfig::load(const std::string& access_file, const std::string& users_file) {
  if (access_file.empty()) {
    if (users_file.empty()) return AuthConfig();
    return Status::invalid("--users needs --access, with a line 'user NAME ...' for each user");
  }
  Result<Users> users = users_file.empty() ? Users() : read_users(users_file);
  if (!users.ok()) return users.status();
  access::Doubts doubts{[&](const std::string& it) { return users.value().named(it) != nullptr; }};
  Result<access::AccessRules> rules = access::AccessRules::read(access_file, doubts);
  if (!rules.ok()) return rules.status();
  AuthConfig auth(std::move(rules).value(), std::move(users).value());
  auth.doubtful_rules_ = std::move(doubts.warnings);
  return auth;
}

Status AuthConfig::check_users() const {
  return users_.dead_lines().empty() ? Status() : Status::invalid(users_.dead_lines().front());
}

void AuthConfig::log_doubts(Logger& logger) const {
  for (const std::string& each : users_.dead_lines()) logger.warning("{}", each);
  if (!users_.why_weak().empty()) logger.warning("{}", users_.why_weak());
  for (const std::string& each : doubtful_rules_) logger.warning("{}", each);
}

void AuthConfig::take(Result<AuthConfig> next, Logger& logger) {
  const Status status = next.ok() ? next.value().check_users() : next.status();
  has_reload_failed_ = !status.ok();
  if (!status.ok()) {
    return logger.error("reload failed: {}; the old rules and users stay in force",
                        status.reason());
  }
  *this = std::move(next).value();
  log_doubts(logger);
  logger.info("reloaded the access rules{}", users_.empty() ? "" : " and the users");
}

}  // namespace rkv::etcd
