#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "formats/etcd_snapshot/accounts.h"

namespace rkv::snapshot {

// etcd's accounts as the files of rkv-etcd --users and --access. They grant no right on a key that
// etcd did not grant.
//
// A rule has a prefix, so a permission for a single key or for another range is left out. The role
// root becomes admin. A user with a password gets lines `user`. One without a password can be known
// only by its certificate, and gets lines `cn`.
struct GatewayFiles {
  // The permissions of all users together. A role counts for each of its users.
  static constexpr std::size_t kGrantsMax = 200'000;

  std::string users;          // the gateway refuses it if `passwords` is 0
  std::string access;         // and this one if `rules` is 0
  std::size_t passwords = 0;  // the users in `users`
  std::size_t rules = 0;      // the lines of `access`, without comments
  // A line of text for each user and each right that the files lack.
  std::vector<std::string> left_out;
  // The users that get lines `cn`, with any bytes.
  std::vector<std::string> common_names;
};

// `secret`: access::kTokenSecretSize random bytes. kInvalid if a file would be too large for the
// gateway, or with over kGrantsMax grants. Pure.
Result<GatewayFiles> gateway_files_of(const Accounts& accounts, std::string_view secret);

}  // namespace rkv::snapshot
