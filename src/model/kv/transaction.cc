#include "model/kv/transaction.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/limits.h"
#include "model/kv/command.h"

namespace rkv::kv {
namespace {

Status over_limit(std::string reason) { return {StatusCode::kOverLimit, std::move(reason)}; }

bool reads(const Step& step) { return step.kind == Step::Kind::kGet; }
bool removes_range(const Step& step) { return step.kind == Step::Kind::kDelRange; }

Status validate_step(const Step& step, const Bounds& bounds) {
  if (step.lease != 0 && step.kind != Step::Kind::kPut) {
    return Status::invalid("only a put can have a lease");
  }
  if (step.kind != Step::Kind::kDelRange) {
    Status status = validate_key(step.key, bounds);
    return status.ok() ? validate_value(step.value, bounds) : status;
  }
  if (step.key.size() > bounds.key_size || step.value.size() > bounds.key_size) {
    return over_limit("a bound of a range has more than " + std::to_string(bounds.key_size) +
                      " bytes");
  }
  return {};
}

Status validate_steps(const std::vector<Step>& steps, const Bounds& bounds) {
  if (steps.size() > bounds.steps) {
    return over_limit("the transaction has " + std::to_string(steps.size()) +
                      " steps in one branch, the limit is " + std::to_string(bounds.steps));
  }
  for (const Step& step : steps) {
    if (Status status = validate_step(step, bounds); !status.ok()) return status;
  }
  if (std::cmp_greater(std::ranges::count_if(steps, removes_range), bounds.del_ranges)) {
    return Status::invalid("a branch of the transaction removes more than one range");
  }
  return {};
}

}  // namespace

Status validate_transaction(const Transaction& transaction, const Bounds& bounds) {
  if (transaction.compares.size() > bounds.compares) {
    return over_limit("the transaction has " + std::to_string(transaction.compares.size()) +
                      " compares, the limit is " + std::to_string(bounds.compares));
  }
  for (const Compare& compare : transaction.compares) {
    Status status = validate_key(compare.key, bounds);
    if (status.ok()) status = validate_value(compare.value, bounds);
    if (!status.ok()) return status;
  }
  if (transaction.compares.empty() && transaction.then.empty() && transaction.otherwise.empty()) {
    return Status::invalid("the transaction is empty");
  }
  const Status status = validate_steps(transaction.then, bounds);
  return status.ok() ? validate_steps(transaction.otherwise, bounds) : status;
}

bool only_reads(const Transaction& transaction) {
  return std::ranges::all_of(transaction.then, reads) &&
         std::ranges::all_of(transaction.otherwise, reads);
}

bool needs_total_order(const Transaction& transaction) {
  const auto asks_for_revision = [](const Compare& compare) {
    return compare.target == Compare::Target::kCreated ||
           compare.target == Compare::Target::kModified;
  };
  const std::vector<Compare>& compares = transaction.compares;
  return std::ranges::any_of(compares, asks_for_revision) ||
         std::ranges::any_of(transaction.then, removes_range) ||
         std::ranges::any_of(transaction.otherwise, removes_range);
}

std::vector<std::string> keys_of(const Transaction& transaction) {
  std::set<std::string> keys;
  for (const Compare& compare : transaction.compares) keys.insert(compare.key);
  for (const std::vector<Step>* steps : {&transaction.then, &transaction.otherwise}) {
    for (const Step& step : *steps) {
      if (!removes_range(step)) keys.insert(step.key);
    }
  }
  return {keys.begin(), keys.end()};
}

std::set<std::string, std::less<>> keys_of_values(const Transaction& transaction) {
  std::set<std::string, std::less<>> keys;
  for (const Compare& compare : transaction.compares) {
    if (compare.target == Compare::Target::kValue) keys.insert(compare.key);
  }
  for (const std::vector<Step>* steps : {&transaction.then, &transaction.otherwise}) {
    for (const Step& step : *steps) {
      const bool changes_value = step.kind == Step::Kind::kIncr || step.kind == Step::Kind::kAppend;
      if (changes_value || step.wants_entry) keys.insert(step.key);
    }
  }
  return keys;
}

std::size_t size_of_data(const Transaction& transaction) {
  std::size_t bytes = 0;
  for (const Compare& each : transaction.compares) bytes += each.key.size() + each.value.size();
  for (const Step& each : transaction.then) bytes += each.key.size() + each.value.size();
  for (const Step& each : transaction.otherwise) bytes += each.key.size() + each.value.size();
  return bytes;
}

LeaseId first_lease_of(const Transaction& transaction) {
  for (const std::vector<Step>* steps : {&transaction.then, &transaction.otherwise}) {
    for (const Step& step : *steps) {
      if (step.lease != 0) return step.lease;
    }
  }
  return 0;
}

bool uses_leases(const Transaction& transaction) {
  return first_lease_of(transaction) != 0 ||
         std::ranges::contains(transaction.compares, Compare::Target::kLease, &Compare::target);
}

std::vector<LeaseId> leases_of(const std::vector<StepResult>& results) {
  std::vector<LeaseId> leases;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const std::optional<Entry>& entry = results[i].entry;
    if (!entry || entry->lease == 0) continue;
    leases.resize(results.size());
    leases[i] = entry->lease;
  }
  return leases;
}

void set_leases(std::span<const LeaseId> leases, std::vector<StepResult>& results) {
  for (std::size_t i = 0; i < std::min(leases.size(), results.size()); ++i) {
    if (std::optional<Entry>& entry = results[i].entry) entry->lease = leases[i];
  }
}

std::string encode_result(const StepsResult& result) {
  const std::vector<LeaseId> leases = leases_of(result.results);
  return leases.empty() ? xdr::encode(result)
                        : xdr::encode(result, xdr::list(leases, kLargeBounds.steps));
}

Result<StepsResult> decode_result(std::string_view bytes) {
  StepsResult result;
  std::vector<LeaseId> leases;
  xdr::Reader reader(bytes);
  reader(result);
  const bool has_leases = reader.position() < bytes.size();
  if (has_leases) reader(xdr::list(leases, kLargeBounds.steps));
  set_leases(leases, result.results);
  if (leases != leases_of(result.results) || (leases.empty() && has_leases)) {
    reader.fail("it has bytes after its end");
  }
  const Status status = reader.finish();
  if (!status.ok()) return Status::invalid("a damaged result: " + status.reason());
  return result;
}

}  // namespace rkv::kv
