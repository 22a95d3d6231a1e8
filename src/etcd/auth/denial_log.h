#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/repeated_lines.h"
#include "etcd/auth/users.h"
#include "etcd/upstream/environment.h"

namespace rkv::etcd {

// Counts the calls and logins that are refused for their rights, and refused tokens. Each address
// gets a line in the log at intervals. For the loop's thread.
class DenialLog {
 public:
  // `environment` must outlive the object.
  explicit DenialLog(Environment& environment) : environment_(environment) {}

  void add(const std::string& host, const std::string& line) {
    ++count_;
    if (!hosts_.take(host, environment_.timers().now())) return;
    environment_.logger().warning("denied: {}", line);
  }
  // `user`: the one that the token names; null if the file has no such user.
  void add_token(const std::string& host, const User* user) {
    ++tokens_;
    if (!token_hosts_.take(host, environment_.timers().now())) return;
    environment_.logger().warning(
        "a token of {} for {} is refused: it is old, or of another gateway's --users. Copy one "
        "file of users to all gateways, because each new hash gives another token",
        host, user == nullptr ? "an unknown user" : "the user " + printable(user->name));
  }
  std::uint64_t count() const { return count_; }
  std::uint64_t tokens() const { return tokens_; }

 private:
  Environment& environment_;
  RepeatedLines hosts_;
  RepeatedLines token_hosts_;
  std::uint64_t count_ = 0;
  std::uint64_t tokens_ = 0;
};

}  // namespace rkv::etcd
