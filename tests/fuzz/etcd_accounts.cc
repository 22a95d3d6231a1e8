// The users and roles of etcd's snapshot, and the gateway's files that are made of them. The
// gateway must read the files, and they must grant nothing that etcd did not.
//
// Input: records. Each has a byte for its kind (odd: a role), and then its name and its message,
// each behind a byte for the size.

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "etcd/auth/users.h"
#include "formats/etcd_snapshot/gateway_files.h"
#include "fuzz.h"
#include "model/access/access_file.h"
#include "model/access/users_file.h"
#include "unit/formats/etcd_snapshot/sample_accounts.h"

namespace rkv::fuzz {
namespace {

using snapshot::Accounts;

// etcd's check of one key.
bool permits_key(const Accounts::Permission& permission, const std::string& key) {
  if (permission.range_end.empty()) return key == permission.key;
  return !permission.key.empty() && key >= permission.key &&
         (permission.range_end == std::string(1, '\0') || key < permission.range_end);
}

bool etcd_has_granted(const Accounts& accounts, const access::AccessLine& line) {
  const std::vector<std::string>& roles = accounts.users.at(line.name).roles;
  if (std::ranges::count(roles, "root") != 0) return true;
  const std::string lowest = line.prefix.empty() ? std::string(1, '\0') : line.prefix;
  const std::string highest = line.prefix + std::string(256, '\xff');
  const auto covers = [&](const Accounts::Permission& each) {
    return each.may_read == line.may_read && each.may_write == line.may_write &&
           permits_key(each, lowest) && permits_key(each, highest);
  };
  return !line.is_admin && std::ranges::any_of(roles, [&](const std::string& role) {
    return accounts.roles.contains(role) && std::ranges::any_of(accounts.roles.at(role), covers);
  });
}

void check_file_of_users(const Accounts& accounts, const snapshot::GatewayFiles& files) {
  const Result<etcd::Users> users = etcd::Users::parse(files.users, "users");
  RKV_CHECK(users.ok() == (files.passwords > 0), "the gateway reads the users");
  if (!users.ok()) return;
  const std::vector<std::string> names = users.value().names();
  RKV_CHECK(names.size() == files.passwords && users.value().dead_lines().empty(),
            "each user can log in");
  for (const std::string& name : names) {
    RKV_CHECK(accounts.users.at(name).hash == users.value().named(name)->hash,
              "a user has its own password");
  }
}

void check_file_of_rules(const Accounts& accounts, const snapshot::GatewayFiles& files) {
  using Kind = access::AccessLine::Kind;
  const auto lines = access::parse_access_file(files.access, "access");
  RKV_CHECK(lines.ok() == (files.rules > 0), "the gateway reads the rules");
  if (!lines.ok()) return;
  RKV_CHECK(lines.value().size() == files.rules, "no name or key adds a rule");
  for (const access::AccessLine& line : lines.value()) {
    const bool has_password = !accounts.users.at(line.name).hash.empty();
    RKV_CHECK(line.kind == (has_password ? Kind::kUser : Kind::kCommonName), "it names a user");
    RKV_CHECK(etcd_has_granted(accounts, line), "no user gets a further right");
  }
}

void run_etcd_accounts(std::string_view input) {
  constexpr std::size_t kInputSizeMax = 4096;
  const auto is_one_line = [](const std::string& text) {
    return !text.empty() && is_text(text) && !text.contains('\n');
  };
  snapshot::SampleRecords users;
  snapshot::SampleRecords roles;
  for (Taker records(input.substr(0, kInputSizeMax)); !records.empty();) {
    snapshot::SampleRecords& bucket = records.take_byte() % 2 == 0 ? users : roles;
    const std::string_view name = records.take(records.take_byte());
    bucket.emplace_back(name, records.take(records.take_byte()));
  }
  const Result<Accounts> accounts = snapshot::read_sample_accounts(users, roles);
  if (!accounts.ok()) {
    RKV_CHECK(is_one_line(accounts.status().reason()), "a reason is one line");
    return;
  }
  const Result<snapshot::GatewayFiles> files =
      snapshot::gateway_files_of(accounts.value(), std::string(access::kTokenSecretSize, 's'));
  if (!files.ok()) return;
  RKV_CHECK(std::ranges::all_of(files.value().left_out, is_one_line), "a note is one line");
  check_file_of_users(accounts.value(), files.value());
  check_file_of_rules(accounts.value(), files.value());
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(etcd_accounts, rkv::fuzz::run_etcd_accounts)
