#include "kv/evaluation.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/limits.h"
#include "base/parse_number.h"
#include "kv/transaction.h"

namespace rkv::kv {
namespace {

using Outcome = Applied::Outcome;

// The encoded size of a step's result without the value in it.
constexpr std::size_t kStepResultOverhead = 64;

template <typename T>
bool holds(Compare::Relation relation, const T& target, const T& operand) {
  switch (relation) {
    case Compare::Relation::kEqual:
      return target == operand;
    case Compare::Relation::kNotEqual:
      return target != operand;
    case Compare::Relation::kLess:
      return target < operand;
    case Compare::Relation::kGreater:
      return target > operand;
  }
  RKV_CHECK(false, "relation out of range");
}

std::uint64_t number_of(Compare::Target target, const Entry* entry) {
  if (entry == nullptr) return 0;
  switch (target) {
    case Compare::Target::kExists:
      return 1;
    case Compare::Target::kVersion:
      return entry->version;
    case Compare::Target::kCreated:
      return entry->created;
    case Compare::Target::kModified:
      return entry->modified;
    case Compare::Target::kLease:
      return entry->lease;
    case Compare::Target::kValue:
      break;
  }
  RKV_CHECK(false, "target out of range");
}

bool holds(const Compare& compare, const Entry* entry) {
  if (compare.target != Compare::Target::kValue) {
    return holds(compare.relation, number_of(compare.target, entry), compare.number);
  }
  if (entry == nullptr) return compare.relation == Compare::Relation::kNotEqual;
  return holds(compare.relation, entry->value, compare.value);
}

// Runs the steps of a branch, one after the other, each on the state that the earlier ones left.
class Branch {
 public:
  Branch(const ReadSet& read_set, const std::vector<std::string>& range, Position position,
         std::string_view caller)
      : read_set_(read_set), range_(range), position_(position), caller_(caller) {}

  const Entry* current(const std::string& key) const {
    const auto changed = changed_.find(key);
    if (changed != changed_.end()) return changed->second ? &*changed->second : nullptr;
    const auto found = read_set_.entries.find(key);
    return found == read_set_.entries.end() || !found->second ? nullptr : &*found->second;
  }

  // False if a step is impossible: refusal() has the reason, and nothing is changed.
  bool run(const std::vector<Step>& steps) {
    for (const Step& step : steps) {
      StepResult result;
      result.kind = step.kind;
      if (!run(step, &result)) return false;
      result_size_ += kStepResultOverhead + (result.entry ? result.entry->value.size() : 0);
      if (result_size_ > kStepsResultSizeMax) {
        return refuse(Outcome::kOverLimit,
                      "the results of the transaction's steps have more than " +
                          std::to_string(kStepsResultSizeMax) + " bytes");
      }
      results_.push_back(std::move(result));
    }
    return true;
  }

  const Applied& refusal() const { return refusal_; }
  std::vector<StepResult> take_results() { return std::move(results_); }

  // Every key whose entry changed. A key that was created and removed again has not changed.
  std::vector<Change> take_changes() {
    std::vector<Change> changes;
    while (!changed_.empty()) {
      auto change = changed_.extract(changed_.begin());
      if (!change.mapped()) {
        const auto found = read_set_.entries.find(change.key());
        if (found != read_set_.entries.end() && !found->second) continue;
      }
      changes.push_back({std::move(change.key()), std::move(change.mapped())});
    }
    return changes;
  }

 private:
  bool run(const Step& step, StepResult* result) {
    switch (step.kind) {
      case Step::Kind::kGet:
        return_entry(step, step.wants_entry, result);
        return true;
      case Step::Kind::kPut:
        if (step.wants_entry) return_entry(step, true, result);
        result->version = put(step.key, step.value, step.lease);
        return step.lease == 0 || check_lease(step.lease);
      case Step::Kind::kDel:
        if (step.wants_entry) return_entry(step, true, result);
        result->version = del(step.key);
        return true;
      case Step::Kind::kIncr:
        return incr(step, result);
      case Step::Kind::kAppend:
        return append(step, result);
      case Step::Kind::kDelRange:
        del_range(step, result);
        return true;
    }
    RKV_CHECK(false, "kind of step out of range");
  }

  void return_entry(const Step& step, bool with_value, StepResult* result) const {
    const Entry* entry = current(step.key);
    if (entry == nullptr) return;
    result->entry = with_value ? *entry : without_value(*entry);
  }

  // Whether the lease exists, and takes the keys that the steps so far have put on it.
  bool check_lease(LeaseId id) {
    const LeaseTable::Row* row = read_set_.leases == nullptr ? nullptr : read_set_.leases->find(id);
    if (row == nullptr) return refuse(Outcome::kNotFound, no_such_lease(id).reason());
    if (!row->lease.is_open_to(caller_)) {
      return refuse(Outcome::kDenied, lease_of_another(id, caller_).reason());
    }
    std::size_t keys = row->keys.size();
    for (const auto& [key, entry] : changed_) {
      keys += entry && entry->lease == id ? 1 : 0;
      keys -= row->keys.count(key);
    }
    return keys <= kLeaseKeysMax ||
           refuse(Outcome::kOverLimit, "lease " + lease_name(id) + " has " +
                                           std::to_string(kLeaseKeysMax) + " keys, the limit");
  }

  std::uint64_t put(const std::string& key, std::string value, LeaseId lease) {
    const Entry* before = current(key);
    Entry entry{std::move(value), 1, position_, position_, lease};
    if (before != nullptr) {
      entry.version = before->version + 1;
      entry.created = before->created;
    }
    const std::uint64_t version = entry.version;
    changed_.insert_or_assign(key, std::move(entry));
    return version;
  }

  std::uint64_t del(const std::string& key) {
    const Entry* before = current(key);
    if (before == nullptr) return 0;
    const std::uint64_t version = before->version;
    changed_.insert_or_assign(key, std::nullopt);
    return version;
  }

  bool incr(const Step& step, StepResult* result) {
    const Entry* before = current(step.key);
    const std::optional<std::int64_t> number =
        before == nullptr ? 0 : parse_number<std::int64_t>(before->value);
    if (!number) {
      return refuse(Outcome::kInvalid, "the value of " + printable(step.key) + " is \"" +
                                           printable(before->value) +
                                           "\", which is no decimal number of 64 bits");
    }
    if (__builtin_add_overflow(*number, step.amount, &result->number)) {
      return refuse(Outcome::kInvalid, "the value of " + printable(step.key) + " is " +
                                           std::to_string(*number) + ", and adding " +
                                           std::to_string(step.amount) + " overflows 64 bits");
    }
    result->version =
        put(step.key, std::to_string(result->number), before == nullptr ? 0 : before->lease);
    return true;
  }

  bool append(const Step& step, StepResult* result) {
    const Entry* before = current(step.key);
    const std::size_t size = (before == nullptr ? 0 : before->value.size()) + step.value.size();
    if (size > kValueSizeMax) {
      return refuse(Outcome::kOverLimit, "the value of " + printable(step.key) + " would have " +
                                             std::to_string(size) + " bytes, the limit is " +
                                             std::to_string(kValueSizeMax));
    }
    result->size = size;
    // A value that an earlier step has written grows in place: 64 steps do not copy it 64 times.
    const auto written = changed_.find(step.key);
    if (written != changed_.end() && written->second) {
      written->second->value += step.value;
      result->version = ++written->second->version;
      return true;
    }
    result->version = before == nullptr ? put(step.key, step.value, 0)
                                        : put(step.key, before->value + step.value, before->lease);
    return true;
  }

  // Removes the keys that were found in the range, without those that earlier steps removed, and
  // the keys that earlier steps created there.
  void del_range(const Step& step, StepResult* result) {
    std::vector<std::string> keys;
    for (const std::string& key : range_) {
      if (!changed_.contains(key)) keys.push_back(key);
    }
    for (const auto& [key, entry] : changed_) {
      const bool is_in_range = key >= step.key && (step.value.empty() || key < step.value);
      if (entry && is_in_range) keys.push_back(key);
    }
    std::sort(keys.begin(), keys.end());
    result->more = keys.size() > kDelRangeMax;
    if (result->more) keys.resize(kDelRangeMax);
    result->removed = keys.size();
    for (std::string& key : keys) changed_.insert_or_assign(std::move(key), std::nullopt);
  }

  bool refuse(Outcome outcome, std::string reason) {
    refusal_ = {outcome, 0, position_, std::make_shared<const std::string>(std::move(reason))};
    return false;
  }

  const ReadSet& read_set_;
  const std::vector<std::string>& range_;
  const Position position_;
  const std::string_view caller_;
  std::map<std::string, std::optional<Entry>, std::less<>> changed_;
  std::vector<StepResult> results_;
  std::size_t result_size_ = 0;
  Applied refusal_;
};

}  // namespace

std::optional<Scan> range_scan(const std::vector<Step>& steps) {
  const auto step = std::find_if(steps.begin(), steps.end(), [](const Step& each) {
    return each.kind == Step::Kind::kDelRange;
  });
  if (step == steps.end()) return std::nullopt;
  Scan scan;
  scan.first = step->key;
  scan.end = step->value;
  scan.what = RangeWhat::kKeys;
  // Earlier steps may remove some of the keys. One key more than needed shows that there are more.
  scan.entries_max = kDelRangeMax + kStepsMax + 1;
  scan.size_max = scan.entries_max * kKeySizeMax;
  return scan;
}

Evaluation evaluate(const Transaction& transaction, const ReadSet& read_set, Position position,
                    std::string_view caller) {
  if (read_set.values_size > kTxnValuesSizeMax) {
    auto reason = std::make_shared<const std::string>(
        "the values that the transaction looks at have " + std::to_string(read_set.values_size) +
        " bytes, the limit is " + std::to_string(kTxnValuesSizeMax));
    return {{Outcome::kOverLimit, 0, position, std::move(reason)}, {}};
  }
  Branch then(read_set, read_set.then_range, position, caller);
  const bool succeeded = std::all_of(
      transaction.compares.begin(), transaction.compares.end(),
      [&](const Compare& compare) { return holds(compare, then.current(compare.key)); });
  Branch otherwise(read_set, read_set.otherwise_range, position, caller);
  Branch& branch = succeeded ? then : otherwise;
  if (!branch.run(succeeded ? transaction.then : transaction.otherwise)) {
    return {branch.refusal(), {}};
  }
  const StepsResult result{succeeded, branch.take_results()};
  auto encoded = std::make_shared<const std::string>(encode_result(result));
  return {{Outcome::kApplied, 0, position, std::move(encoded)}, branch.take_changes()};
}

}  // namespace rkv::kv
