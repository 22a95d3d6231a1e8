#include "store/machine/evaluation.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/limits.h"
#include "base/parse_number.h"
#include "model/kv/transaction.h"

namespace rkv::kv {
namespace {

using Outcome = Applied::Outcome;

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
         std::string_view caller, bool is_large)
      : read_set_(read_set),
        range_(range),
        position_(position),
        caller_(caller),
        is_large_(is_large) {}

  const Entry* current(const std::string& key) const {
    const auto changed = changed_.find(key);
    if (changed != changed_.end()) {
      return changed->second.entry ? &*changed->second.entry : nullptr;
    }
    const auto found = read_set_.entries.find(key);
    return found == read_set_.entries.end() || !found->second ? nullptr : &*found->second;
  }

  // False if a step is impossible: refusal() has the reason, and nothing is changed.
  bool run(const std::vector<Step>& steps) {
    const std::size_t size_max = bounds_of(is_large_).command_size;
    has_ranges_ = std::ranges::contains(steps, Step::Kind::kDelRange, &Step::kind);
    left_.insert(range_.begin(), range_.end());
    for (const Step& step : steps) {
      StepResult result;
      result.kind = step.kind;
      if (!run(step, &result)) return false;
      if (result.entry && !is_large_) {
        const Status fits = fits_plain_answer(step.key, result.entry->value.size());
        if (!fits.ok()) return refuse(Outcome::kOverLimit, fits.reason());
      }
      result_size_ += kStepResultOverhead + (result.entry ? result.entry->value.size() : 0);
      if (result_size_ > size_max) {
        return refuse(Outcome::kOverLimit,
                      "the results of the transaction's steps have more than " +
                          std::to_string(size_max) + " bytes");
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
      auto node = changed_.extract(changed_.begin());
      auto& [entry, step] = node.mapped();
      if (!entry) {
        const auto found = read_set_.entries.find(node.key());
        if (found != read_set_.entries.end() && !found->second) continue;
      }
      changes.push_back({std::move(node.key()), std::move(entry), step});
    }
    return changes;
  }

 private:
  struct Changed {
    std::optional<Entry> entry;  // nothing: the key is removed
    std::uint8_t step = 0;
  };
  static_assert(kLargeBounds.steps - 1 <= UINT8_MAX);

  std::uint8_t present_step() const { return static_cast<std::uint8_t>(results_.size()); }
  // Returns the key as changed_ keeps it.
  std::string_view change(const std::string& key, std::optional<Entry> entry) {
    return changed_.insert_or_assign(key, Changed{std::move(entry), present_step()}).first->first;
  }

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
    for (const auto& [key, changed] : changed_) {
      keys += changed.entry && changed.entry->lease == id ? 1 : 0;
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
    const std::string_view kept_key = change(key, std::move(entry));
    if (has_ranges_) left_.insert(kept_key);
    return version;
  }

  std::uint64_t del(const std::string& key) {
    const Entry* before = current(key);
    if (before == nullptr) return 0;
    const std::uint64_t version = before->version;
    change(key, std::nullopt);
    left_.erase(key);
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
    const std::size_t size_max = bounds_of(is_large_).value_size;
    if (size > size_max) {
      return refuse(Outcome::kOverLimit, "the value of " + printable(step.key) + " would have " +
                                             std::to_string(size) + " bytes, the limit is " +
                                             std::to_string(size_max));
    }
    result->size = size;
    // A value that an earlier step has written grows in place: 64 steps do not copy it 64 times.
    const auto written = changed_.find(step.key);
    if (written != changed_.end() && written->second.entry) {
      written->second.entry->value += step.value;
      written->second.step = present_step();
      result->version = ++written->second.entry->version;
      return true;
    }
    result->version = before == nullptr ? put(step.key, step.value, 0)
                                        : put(step.key, before->value + step.value, before->lease);
    return true;
  }

  // Removes the keys that were found in the range, without those that earlier steps removed, and
  // the keys that earlier steps created there.
  void del_range(const Step& step, StepResult* result) {
    const Range range{step.key, step.value};
    auto key = left_.lower_bound(range.first);
    const auto is_in_range = [&] {
      return key != left_.end() && (range.end.empty() || *key < range.end);
    };
    for (; is_in_range() && removed_ < kDelRangeMax; key = left_.erase(key)) {
      change(std::string(*key), std::nullopt);
      ++removed_;
      ++result->removed;
    }
    const bool reaches_unseen_keys =
        range_.size() >= kRangeKeysMax && (range.end.empty() || range.end > range_.back());
    result->more = is_in_range() || reaches_unseen_keys;
  }

  bool refuse(Outcome outcome, std::string reason) {
    refusal_ = {outcome, 0, position_, std::make_shared<const std::string>(std::move(reason))};
    return false;
  }

  const ReadSet& read_set_;
  const std::vector<std::string>& range_;
  const Position position_;
  const std::string_view caller_;
  const bool is_large_;
  bool has_ranges_ = false;
  std::set<std::string_view> left_;  // with ranges: the keys of range_ and changed_ that exist
  std::size_t removed_ = 0;          // by ranges
  std::map<std::string, Changed, std::less<>> changed_;
  std::vector<StepResult> results_;
  std::size_t result_size_ = 0;
  Applied refusal_;
};

}  // namespace

std::vector<Range> removed_ranges(const std::vector<Step>& steps) {
  std::vector<Range> ranges;
  for (const Step& step : steps) {
    if (step.kind == Step::Kind::kDelRange) ranges.push_back({step.key, step.value});
  }
  std::erase_if(ranges, [](const Range& range) { return range.is_empty(); });
  std::ranges::sort(ranges, {}, &Range::first);
  std::vector<Range> joined;
  for (Range& range : ranges) {
    if (joined.empty() || !joined.back().contains(range.first)) {
      joined.push_back(std::move(range));
    } else if (range.end.empty() || !joined.back().contains(range.end)) {
      joined.back().end = std::move(range.end);
    }
  }
  return joined;
}

bool compares_hold(const Transaction& transaction, const ReadSet& read_set) {
  return std::ranges::all_of(transaction.compares, [&read_set](const Compare& compare) {
    const auto found = read_set.entries.find(compare.key);
    return holds(compare,
                 found == read_set.entries.end() || !found->second ? nullptr : &*found->second);
  });
}

Evaluation evaluate(const Transaction& transaction, const ReadSet& read_set, Position position,
                    std::string_view caller, bool is_large) {
  if (read_set.values_size > kTxnValuesSizeMax) {
    auto reason = std::make_shared<const std::string>(
        "the values that the transaction looks at have " + std::to_string(read_set.values_size) +
        " bytes, the limit is " + std::to_string(kTxnValuesSizeMax));
    return {{Outcome::kOverLimit, 0, position, std::move(reason)}, {}};
  }
  const bool succeeded = compares_hold(transaction, read_set);
  Branch branch(read_set, succeeded ? read_set.then_range : read_set.otherwise_range, position,
                caller, is_large);
  if (!branch.run(succeeded ? transaction.then : transaction.otherwise)) {
    return {branch.refusal(), {}};
  }
  const StepsResult result{succeeded, branch.take_results()};
  auto encoded = std::make_shared<const std::string>(encode_result(result));
  return {{Outcome::kApplied, 0, position, std::move(encoded)}, branch.take_changes()};
}

}  // namespace rkv::kv
