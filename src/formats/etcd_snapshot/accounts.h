#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/status.h"
#include "formats/etcd_snapshot/bolt_file.h"

namespace rkv::snapshot {

// The users and roles of etcd. Three buckets have them, in protobuf:
//     auth        "authEnabled" leads to the byte 1 if authentication is on
//     authUsers   a name leads to: 1 name, 2 hash, 3 each role, 4 {1 has no password}
//     authRoles   a name leads to: 1 name, 2 each permission {1 type, 2 key, 3 range end}
// The type is 0 for read, 1 for write, and 2 for both.
struct Accounts {
  // Users, roles, the roles of users, and permissions, all together.
  static constexpr std::size_t kItemsMax = 200'000;

  struct User {
    std::string hash;                // of its password, with any bytes; empty if it has no password
    std::vector<std::string> roles;  // which need not exist
  };
  struct Permission {
    bool may_read = false;
    bool may_write = false;
    std::string key;
    std::string range_end;  // empty: only the key; one zero byte: to the last key
  };

  bool is_enabled = false;
  std::map<std::string, User, std::less<>> users;
  std::map<std::string, std::vector<Permission>, std::less<>> roles;
};

// Whether etcd had authentication on. kInvalid for damage.
Result<bool> has_authentication(const BoltFile& file);

// Any bytes may come: damage is kInvalid, with its record, and so are too many items. A file
// without the buckets has no accounts. It blocks.
Result<Accounts> read_accounts(const BoltFile& file);

}  // namespace rkv::snapshot
