#include "server/trace/command_text.h"

#include <fmt/format.h>

#include <vector>

#include "base/bytes.h"
#include "base/counted.h"

namespace rkv::trace {
namespace {

constexpr std::size_t kShownStepsMax = 2;  // of each branch of a transaction

std::string sized_text(std::string_view verb, std::string_view key, std::size_t size) {
  return fmt::format("{} {} ({})", verb, printable(key), counted(size, "byte"));
}

std::string range_text(std::string_view verb, std::string_view first) {
  return fmt::format("{} a range from {}", verb,
                     first.empty() ? "the first key" : printable(first));
}

std::string step_text(const kv::Step& step) {
  using enum kv::Step::Kind;
  switch (step.kind) {
    case kGet:
      return get_text(step.key);
    case kPut:
      return sized_text("put", step.key, step.value.size());
    case kAppend:
      return sized_text("append", step.key, step.value.size());
    case kIncr:
      return "incr " + printable(step.key);
    case kDel:
      return "del " + printable(step.key);
    case kDelRange:
      return range_text("del", step.key);
  }
  return {};
}

std::string branch_text(const std::vector<kv::Step>& steps) {
  std::string text;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (i == kShownStepsMax) return fmt::format("{} and {} more", text, steps.size() - i);
    text += (i == 0 ? "" : ", ") + step_text(steps[i]);
  }
  return text.empty() ? "nothing" : text;
}

}  // namespace

std::string get_text(std::string_view key) { return "get " + printable(key); }

std::string scan_text(const kv::Scan& scan) { return range_text("get", scan.first); }

std::string transaction_text(const kv::Transaction& transaction) {
  if (transaction.compares.empty()) return "txn " + branch_text(transaction.then);
  return fmt::format("txn if {} then {} else {}", counted(transaction.compares.size(), "compare"),
                     branch_text(transaction.then), branch_text(transaction.otherwise));
}

std::string command_text(const kv::Command& command) {
  using Kind = kv::Command::Kind;
  switch (command.kind) {
    case Kind::kPut:
      return sized_text("put", command.key, command.value.size());
    case Kind::kDel:
      return "del " + printable(command.key);
    case Kind::kTransaction:
      return transaction_text(*command.transaction);
    case Kind::kEpoch:
      return fmt::format("begin epoch {}", command.epoch);
    case Kind::kMembers:
      return "change the members";
    case Kind::kLevel:
      return "raise the level";
    case Kind::kCompact:
      return fmt::format("compact to revision {}", command.position);
    case Kind::kGrant:
      return "grant a lease";
    case Kind::kRenew:
      return "renew " + counted(command.lease->ids.size(), "lease");
    case Kind::kRevoke:
      return "revoke a lease";
    case Kind::kExpire:
      return "expire leases";
    case Kind::kLimit:
      return "set the limit of size";
  }
  return {};
}

std::string command_text(std::string_view encoded) {
  const Result<kv::Command> command = kv::decode_command(encoded);
  return command.ok() ? command_text(command.value()) : "an unknown command";
}

std::string_view outcome_text(kv::Applied::Outcome outcome) {
  using Outcome = kv::Applied::Outcome;
  switch (outcome) {
    case Outcome::kApplied:
      return "ok";
    case Outcome::kNotFound:
      return "not found";
    case Outcome::kExpired:
      return "its operation id has expired";
    case Outcome::kInvalid:
      return "invalid";
    case Outcome::kOverLimit:
    case Outcome::kOverSize:
      return "over a limit";
    case Outcome::kFull:
      return "busy";
    case Outcome::kDenied:
      return "denied";
  }
  return {};
}

}  // namespace rkv::trace
