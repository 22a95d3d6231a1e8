#include "formats/etcd_snapshot/accounts.h"

#include <absl/functional/function_ref.h>
#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "formats/etcd_snapshot/protobuf.h"

namespace rkv::snapshot {
namespace {

// Collects the records. A known field of the wrong type is damage: to take it as missing could
// widen a right.
class AccountsDecoder {
 public:
  Status add_user(std::string_view name, std::string_view record) {
    Accounts::User user;
    std::string_view own_name;
    bool has_no_password = false;
    const auto take_option = [&has_no_password](const Field& field) {
      if (field.id == 1) has_no_password = field.number != 0;
      return field.id != 1 || field.is_number;
    };
    const bool is_whole = take_fields(record, [&](const Field& field) {
      if (field.id == 1) own_name = field.bytes;
      if (field.id == 2) user.hash = field.bytes;
      if (field.id == 3) user.roles.emplace_back(field.bytes);
      if (field.id == 3 && !count_item()) return false;
      if (field.id == 4 && !take_fields(field.bytes, take_option)) return false;
      return field.id > 4 || !field.is_number;
    });
    // `etcdctl user passwd` can give such a user a hash, but etcd never lets it log in.
    if (has_no_password) user.hash.clear();
    const bool is_taken = is_whole && own_name == name && count_item() &&
                          accounts.users.emplace(name, std::move(user)).second;
    return is_taken ? Status() : refusal("user", name);
  }

  Status add_role(std::string_view name, std::string_view record) {
    std::vector<Accounts::Permission> permissions;
    std::string_view own_name;
    const bool is_whole = take_fields(record, [&](const Field& field) {
      if (field.id == 1) own_name = field.bytes;
      if (field.id == 2 && !(count_item() && decode(field.bytes, permissions.emplace_back()))) {
        return false;
      }
      return field.id > 2 || !field.is_number;
    });
    const bool is_taken = is_whole && own_name == name && count_item() &&
                          accounts.roles.emplace(name, std::move(permissions)).second;
    return is_taken ? Status() : refusal("role", name);
  }

  Accounts accounts;

 private:
  // As in etcd, an unknown type grants nothing.
  static bool decode(std::string_view message, Accounts::Permission& permission) {
    enum Type : std::uint64_t { kRead, kWrite, kBoth };
    std::uint64_t type = kRead;
    const bool is_whole = take_fields(message, [&](const Field& field) {
      if (field.id == 1) type = field.number;
      if (field.id == 2) permission.key = field.bytes;
      if (field.id == 3) permission.range_end = field.bytes;
      return field.id > 3 || field.is_number == (field.id == 1);
    });
    permission.may_read = type == kRead || type == kBoth;
    permission.may_write = type == kWrite || type == kBoth;
    return is_whole;
  }

  bool count_item() { return ++items_ <= Accounts::kItemsMax; }

  Status refusal(std::string_view kind, std::string_view name) const {
    if (items_ > Accounts::kItemsMax) {
      return Status::invalid(
          fmt::format("it has over {} users, roles and grants, rkv's limit", Accounts::kItemsMax));
    }
    return Status::invalid(
        fmt::format("it is damaged: the record of the {} {}", kind, printable(name)));
  }

  std::size_t items_ = 0;
};

Status visit_if_present(const BoltFile& file, std::string_view bucket, BoltFile::Visitor visitor) {
  return file.has_bucket(bucket) ? file.visit(bucket, visitor) : Status();
}

}  // namespace

Result<bool> has_authentication(const BoltFile& file) {
  bool is_enabled = false;
  const Status status =
      visit_if_present(file, "auth", [&is_enabled](std::string_view name, std::string_view value) {
        is_enabled |= name == "authEnabled" && value == "\1";
        return Status();
      });
  if (!status.ok()) return status;
  return is_enabled;
}

Result<Accounts> read_accounts(const BoltFile& file) {
  const Result<bool> is_enabled = has_authentication(file);
  if (!is_enabled.ok()) return is_enabled.status();
  AccountsDecoder decoder;
  decoder.accounts.is_enabled = is_enabled.value();
  const auto add_user = [&decoder](std::string_view name, std::string_view record) {
    return decoder.add_user(name, record);
  };
  const auto add_role = [&decoder](std::string_view name, std::string_view record) {
    return decoder.add_role(name, record);
  };
  Status status = visit_if_present(file, "authUsers", add_user);
  if (status.ok()) status = visit_if_present(file, "authRoles", add_role);
  if (!status.ok()) return status;
  return std::move(decoder.accounts);
}

}  // namespace rkv::snapshot
