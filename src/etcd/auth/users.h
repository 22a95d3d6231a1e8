#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rkv::etcd {

struct User {
  std::string name;
  std::string hash;  // of the password, for crypt(3)
  // Follows from both and from the file's secret, so each gateway with the same file takes it. It
  // does not expire.
  std::string token;
};

// The file of --users: lines NAME:HASH, as htpasswd writes them, and perhaps a secret for the
// tokens (model/access/users_file.h). Without one, a token follows from the hash alone. Pure.
class Users {
 public:
  // kInvalid, with a reason that names the file and the line, and nothing of a hash or the secret.
  static Result<Users> parse(std::string bytes, const std::string& file_name);

  bool empty() const { return by_name_.empty(); }
  // A reason for each of the first lines that look like a hash, but fit no password.
  const std::vector<std::string>& dead_lines() const { return dead_lines_; }
  // A reason with the remedy if the file has no secret; else empty.
  const std::string& why_weak() const { return why_weak_; }
  // In their bytewise order.
  std::vector<std::string> names() const;
  // Null if there is none.
  const User* named(std::string_view name) const;
  const User* named_by(std::string_view token) const;  // which need not be valid
  const User* with_token(std::string_view token) const;
  // The file must not be empty.
  const User& first() const { return by_name_.begin()->second; }

 private:
  // `place`: the file and the line, as a reason begins with them.
  Status add(std::string_view line, const std::string& place);

  std::map<std::string, User, std::less<>> by_name_;
  std::vector<std::string> dead_lines_;
  std::string why_weak_;
};

// HMAC with SHA-256.
std::string keyed_digest(std::string_view key, std::string_view text);
// Takes a time that does not depend on where two secrets differ.
bool is_same_secret(std::string_view one, std::string_view other);

}  // namespace rkv::etcd
