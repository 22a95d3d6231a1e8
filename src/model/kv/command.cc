#include "model/kv/command.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/limits.h"
#include "base/xdr.h"

namespace rkv::kv {
namespace {

// The encoded size of a command without its key and value, or without its transaction: three
// numbers of the operation, the kind, two lengths with up to 3 bytes of padding each, the
// extension.
constexpr std::size_t kOverheadMax = 3 * 8 + 4 + 2 * (4 + 3) + 4;
static_assert(kKeySizeMax + kValueSizeMax + kOverheadMax <= kCommandSizeMax);
static_assert(kLargeBounds.key_size + kLargeBounds.value_size + kOverheadMax <=
              kLargeBounds.command_size);

constexpr const char* kCommandTooLong = "a command is over its limit";

// A command whose key and value are views into its encoding.
struct CommandView {
  Command::Kind kind = Command::Kind::kPut;
  OperationId operation;
  std::string_view key;
  std::string_view value;
  std::shared_ptr<const Transaction> transaction;
  std::uint64_t epoch = 0;
  std::shared_ptr<const MemberList> members;
  std::shared_ptr<const LeaseOrder> lease;
  Level level = 0;
  Position position = 0;
  std::string_view caller;
  bool is_large = false;
  std::uint64_t size_limit = 0;
};

// Commands that name no key.
bool is_of_cluster(Command::Kind kind) { return kind >= Command::Kind::kEpoch; }

// For a Command or a CommandView. Does not look at the size of the whole.
Status validate_content(const auto& command, const Bounds& bounds) {
  if (is_of_cluster(command.kind)) return {};
  if (command.transaction != nullptr) return validate_transaction(*command.transaction, bounds);
  const Status status = validate_key(command.key, bounds);
  return status.ok() ? validate_value(command.value, bounds) : status;
}

// Ignores the contents of padding bytes, as libtirpc does: they have no meaning, and replicas that
// got the same bytes apply the same command.
Result<CommandView> parse_command(std::string_view bytes) {
  if (bytes.size() > kLargeBounds.command_size) return Status::invalid(kCommandTooLong);
  CommandView command;
  xdr::Reader reader(bytes);
  Command::fields(reader, command);
  const Status status = reader.finish();
  if (!status.ok()) return Status::invalid("a damaged command: " + status.reason());
  const bool has_key = command.kind == Command::Kind::kPut || command.kind == Command::Kind::kDel;
  if (has_key && command.key.empty()) return Status::invalid("a command's key is empty");
  const Bounds& bounds = bounds_of(command.is_large);
  if (bytes.size() > bounds.command_size) return Status::invalid(kCommandTooLong);
  if (const Status valid = validate_content(command, bounds); !valid.ok()) {
    return Status::invalid(valid.reason());
  }
  if (command.members != nullptr) {
    const Status valid = command.members->validate();
    if (!valid.ok()) return Status::invalid("a damaged member list: " + valid.reason());
  }
  if (command.lease != nullptr) {
    const Status valid = validate_lease_order(command.kind, *command.lease);
    if (!valid.ok()) return Status::invalid(valid.reason());
  }
  return command;
}

void check_limits(const Command& command) {
  if (command.kind == Command::Kind::kPut || command.kind == Command::Kind::kDel) {
    RKV_CHECK(validate_content(command, bounds_of(command.is_large)).ok(),
              "a key and a value to encode are within their limits");
  }
  RKV_CHECK(command.kind == Command::Kind::kPut || command.value.empty(), "only kPut has a value");
  RKV_CHECK((command.kind == Command::Kind::kTransaction) == (command.transaction != nullptr),
            "a kTransaction has a transaction");
  RKV_CHECK((command.kind == Command::Kind::kMembers) == (command.members != nullptr),
            "a kMembers has a list");
  const bool is_of_lease =
      command.kind >= Command::Kind::kGrant && command.kind <= Command::Kind::kExpire;
  RKV_CHECK(is_of_lease == (command.lease != nullptr), "a command about leases has an order");
}

}  // namespace

bool Applied::operator==(const Applied& other) const {
  const bool has_same_result =
      result == other.result ||
      (result != nullptr && other.result != nullptr && *result == *other.result);
  return outcome == other.outcome && version == other.version && position == other.position &&
         has_same_result;
}

std::string encode_command(const Command& command) {
  check_limits(command);
  std::string bytes = xdr::encode(command);
  RKV_CHECK(bytes.size() <= bounds_of(command.is_large).command_size,
            "a command to encode is within its limit");
  return bytes;
}

Status fits_command(const Transaction& transaction, std::string_view caller, const Bounds& bounds) {
  const std::size_t size = xdr::size_of(transaction) + caller.size();
  if (size + kOverheadMax <= bounds.command_size) return {};
  return {StatusCode::kOverLimit, "the transaction has " + std::to_string(size) +
                                      " bytes, the limit is " +
                                      std::to_string(bounds.command_size - kOverheadMax)};
}

Status validate_bounds(const Command& command, const Bounds& bounds) {
  Status status = validate_content(command, bounds);
  if (!status.ok() || command.transaction == nullptr) return status;
  return fits_command(*command.transaction, command.caller, bounds);
}

Status validate_command(std::string_view bytes) { return parse_command(bytes).status(); }

std::vector<std::string> keys_of(const Command& command) {
  if (is_of_cluster(command.kind)) return {std::string(kEpochKey)};
  if (command.transaction != nullptr) return keys_of(*command.transaction);
  return {command.key};
}

Result<std::vector<std::string>> keys_of_command(std::string_view bytes) {
  const Result<CommandView> parsed = parse_command(bytes);
  if (!parsed.ok()) return parsed.status();
  const CommandView& view = parsed.value();
  if (is_of_cluster(view.kind)) return std::vector{std::string(kEpochKey)};
  if (view.transaction != nullptr) return keys_of(*view.transaction);
  return std::vector{std::string(view.key)};
}

bool frees_space(std::string_view command) {
  const Result<CommandView> parsed = parse_command(command);
  if (!parsed.ok()) return false;
  const CommandView& view = parsed.value();
  if (view.transaction == nullptr) {
    return view.kind != Command::Kind::kPut && view.kind != Command::Kind::kGrant;
  }
  const auto frees = [](const Step& step) {
    return step.kind == Step::Kind::kGet || step.kind == Step::Kind::kDel ||
           step.kind == Step::Kind::kDelRange;
  };
  const Transaction& transaction = *view.transaction;
  return std::ranges::all_of(transaction.then, frees) &&
         std::ranges::all_of(transaction.otherwise, frees);
}

Result<Command> decode_command(std::string_view bytes) {
  Result<CommandView> parsed = parse_command(bytes);
  if (!parsed.ok()) return parsed.status();
  CommandView& view = parsed.value();
  return Command{view.kind,
                 view.operation,
                 std::string(view.key),
                 std::string(view.value),
                 std::move(view.transaction),
                 view.epoch,
                 std::move(view.members),
                 std::move(view.lease),
                 view.level,
                 view.position,
                 std::string(view.caller),
                 view.is_large,
                 view.size_limit};
}

std::shared_ptr<const MemberList> members_in(std::string_view command) {
  OperationId operation;
  Command::Kind kind{};
  xdr::Reader head(command);
  head(operation, kind);
  if (!head.ok() || kind != Command::Kind::kMembers) return nullptr;
  Result<CommandView> parsed = parse_command(command);
  return parsed.ok() ? std::move(parsed.value().members) : nullptr;
}

Status validate_lease_order(Command::Kind kind, const LeaseOrder& order) {
  if (order.ids.size() > kRenewMax) {
    return {StatusCode::kOverLimit,
            "one call renews " + std::to_string(kRenewMax) + " leases at most"};
  }
  if (kind == Command::Kind::kRenew ? order.ids.empty() : order.ids.size() != 1) {
    return Status::invalid("the call names no lease, or too many");
  }
  return kind == Command::Kind::kGrant ? validate_ttl(order.ttl_ms) : Status();
}

Status validate_key(std::string_view key, const Bounds& bounds) {
  if (key.empty()) return Status::invalid("the key is empty, it needs at least 1 byte");
  if (key.size() > bounds.key_size) {
    return {StatusCode::kOverLimit, "the key has " + std::to_string(key.size()) +
                                        " bytes, the limit is " + std::to_string(bounds.key_size)};
  }
  return {};
}

Status validate_value(std::string_view value, const Bounds& bounds) {
  if (value.size() > bounds.value_size) {
    return {StatusCode::kOverLimit, "the value has " + std::to_string(value.size()) +
                                        " bytes, the limit is " +
                                        std::to_string(bounds.value_size)};
  }
  return {};
}

Status fits_plain_answer(std::string_view key, std::size_t value_size) {
  const bool is_long_key = key.size() > kKeySizeMax;
  if (!is_long_key && value_size <= kValueSizeMax) return {};
  return {StatusCode::kOverLimit, (is_long_key ? "the key " : "the value of ") + printable(key) +
                                      " has " +
                                      std::to_string(is_long_key ? key.size() : value_size) +
                                      " bytes, and this client takes " +
                                      std::to_string(is_long_key ? kKeySizeMax : kValueSizeMax) +
                                      ": use a client with the higher limits of KV_V2"};
}

}  // namespace rkv::kv
