#include "formats/etcd_snapshot/gateway_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/limits.h"
#include "base/parse_number.h"
#include "model/access/access_rules.h"
#include "model/access/users_file.h"
#include "model/kv/range.h"

namespace rkv::snapshot {
namespace {

using Permission = Accounts::Permission;

constexpr std::string_view kRootRole = "root";
constexpr std::string_view kZeroByte("\0", 1);  // the lowest key; as a range end, there is none

// A word of an access file for any bytes.
std::string in_quotes(std::string_view bytes, std::size_t length_max = std::string::npos) {
  std::string word = "\"";
  for (const char c : printable(bytes, length_max)) {
    if (c == '"') word += '\\';
    word += c;
  }
  return word + '"';
}

// For a message or a comment.
std::string shown(std::string_view bytes) { return in_quotes(bytes, 300); }

// etcd checks passwords with bcrypt alone, so no other hash has let anybody in.
bool is_bcrypt_hash(std::string_view hash) {
  constexpr std::size_t kSize = 60;
  constexpr std::string_view kDigits =
      "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  return hash.size() == kSize &&
         (hash.starts_with("$2a$") || hash.starts_with("$2b$") || hash.starts_with("$2y$")) &&
         parse_number(hash.substr(4, 2), 4, 31) && hash[6] == '$' &&
         hash.find_first_not_of(kDigits, 7) == hash.npos;
}

// Empty if the files can have the user. The file of users has no quotes, so it would read some
// names as those of others.
std::string why_left_out(std::string_view name, const Accounts::User& user) {
  if (name.empty() || name.size() > access::kAccessNameSizeMax || name.starts_with("CN=")) {
    return fmt::format("a name has 1 to {} bytes, and does not begin with CN=",
                       access::kAccessNameSizeMax);
  }
  if (user.hash.empty()) return {};
  if (!is_text(name) || name.find_first_of(":\t\n") != name.npos || name.starts_with('#') ||
      name.starts_with(' ') || name.ends_with(' ')) {
    return "the name of a user with a password is text without a colon, a # at its beginning, or a "
           "blank at an end";
  }
  return is_bcrypt_hash(user.hash) ? "" : "its password has no hash of bcrypt";
}

access::Needs::Keys keys_of(const Permission& permission, access::Right right) {
  const std::string_view end = permission.range_end;
  return {right, permission.key, end == kZeroByte ? std::string_view() : end, end.empty()};
}

// The prefix of exactly these keys, if there is one. etcd sorts the empty key behind all others, so
// a range that begins with it has no keys.
std::optional<std::string> prefix_of(const Permission& permission) {
  const access::Needs::Keys keys = keys_of(permission, access::Right::kRead);
  if (keys.is_one || keys.first.empty() || keys.first.size() > kLargeBounds.key_size) return {};
  if (keys.first == kZeroByte && keys.end.empty()) return "";
  if (kv::Range::of_prefix(keys.first).end != keys.end) return {};
  return permission.key;
}

std::string_view rights_word(bool may_read, bool may_write) {
  return may_read && may_write ? "read,write" : may_read ? "read" : "write";
}

std::string describe_keys_of(const Permission& permission) {
  if (permission.range_end.empty()) return "the single key " + shown(permission.key);
  if (permission.range_end == kZeroByte) return "the keys from " + shown(permission.key) + " on";
  return "the keys from " + shown(permission.key) + " to " + shown(permission.range_end);
}

// Adds one user after the other to the files.
class Translation {
 public:
  Translation(const Accounts& accounts, std::string_view secret) : accounts_(accounts) {
    files.users = fmt::format(
        "# The users of etcd, for rkv-etcd --users. Give each gateway a copy of this file.\n"
        "# {} {}\n",
        access::kTokenSecretMark, to_hex(secret));
    files.access =
        "# The rights of etcd's users, for rkv-etcd --access. A line `user` needs a password.\n"
        "# For a client that shows a certificate in place of it, repeat the line with `cn`.\n";
  }

  Status add(const std::string& name, const Accounts::User& user) {
    if (const std::string why = why_left_out(name, user); !why.empty()) {
      files.left_out.push_back(
          fmt::format("the user {} with all its rights: {}", shown(name), why));
      return {};
    }
    if (!user.hash.empty()) {
      files.users += name + ':' + user.hash + '\n';
      ++files.passwords;
    }
    const std::size_t rules_before = files.rules;
    const std::string who = (user.hash.empty() ? "cn " : "user ") + in_quotes(name);
    const bool is_root = std::ranges::contains(user.roles, kRootRole);
    if (is_root) add_rule(who + " admin", kRootRole);
    const Status status = is_root ? check_limits() : add_roles(name, user, who);
    if (user.hash.empty() && files.rules > rules_before) files.common_names.push_back(name);
    return status;
  }

  GatewayFiles files;

 private:
  struct Grant {
    std::string_view role;
    const Permission* permission = nullptr;
  };

  // `who`: the first two words of a rule.
  Status add_roles(const std::string& name, const Accounts::User& user, const std::string& who) {
    std::vector<access::AccessLine> lines;
    std::vector<Grant> others;
    for (const std::string& role : user.roles) {
      const auto found = accounts_.roles.find(role);
      if (found == accounts_.roles.end()) continue;
      for (const Permission& each : found->second) {
        ++grants_;
        if (Status status = check_limits(); !status.ok()) return status;
        const std::optional<std::string> prefix = prefix_of(each);
        if (!prefix) others.push_back({role, &each});
        if (!prefix || !(each.may_read || each.may_write)) continue;
        lines.push_back({name,
                         {},
                         false,
                         each.may_read,
                         each.may_write,
                         *prefix,
                         access::AccessLine::Kind::kUser});
        add_rule(fmt::format("{} {} {}", who, rights_word(each.may_read, each.may_write),
                             in_quotes(*prefix)),
                 role);
      }
    }
    const access::AccessRules rules(std::move(lines));
    for (const Grant& each : others) note_if_lost(name, each, rules);
    return check_limits();
  }

  // A right is not lost if a prefix of the same user covers its keys.
  void note_if_lost(const std::string& name, const Grant& grant, const access::AccessRules& rules) {
    const Permission& permission = *grant.permission;
    const auto lacks = [&](access::Right right) {
      return permission.key.size() > kLargeBounds.key_size ||
             !rules.check({.address = {}, .user = name}, {.keys = {keys_of(permission, right)}})
                  .ok();
    };
    const bool loses_read = permission.may_read && lacks(access::Right::kRead);
    const bool loses_write = permission.may_write && lacks(access::Right::kWrite);
    if (!loses_read && !loses_write) return;
    files.left_out.push_back(fmt::format("{} on {}, of the user {} by the role {}: {}",
                                         rights_word(loses_read, loses_write),
                                         describe_keys_of(permission), shown(name),
                                         shown(grant.role), "no prefix has exactly these keys"));
  }

  void add_rule(const std::string& rule, std::string_view role) {
    files.access += fmt::format("{}  # role {}\n", rule, shown(role));
    ++files.rules;
  }

  Status check_limits() const {
    if (grants_ > GatewayFiles::kGrantsMax) {
      return Status::invalid(fmt::format("its users have over {} permissions together, rkv's limit",
                                         GatewayFiles::kGrantsMax));
    }
    const bool has_many_users = files.users.size() > access::kUsersFileSizeMax;
    if (!has_many_users && files.access.size() <= access::kAccessFileSizeMax) return {};
    return Status::invalid(
        fmt::format("its {} need a file of over {} bytes, the limit of rkv-etcd",
                    has_many_users ? "users" : "rights",
                    has_many_users ? access::kUsersFileSizeMax : access::kAccessFileSizeMax));
  }

  const Accounts& accounts_;
  std::size_t grants_ = 0;
};

}  // namespace

Result<GatewayFiles> gateway_files_of(const Accounts& accounts, std::string_view secret) {
  RKV_CHECK(secret.size() == access::kTokenSecretSize, "a secret has its size");
  Translation translation(accounts, secret);
  for (const auto& [name, user] : accounts.users) {
    if (Status status = translation.add(name, user); !status.ok()) return status;
  }
  return std::move(translation.files);
}

}  // namespace rkv::snapshot
