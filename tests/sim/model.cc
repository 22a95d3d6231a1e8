#include "sim/model.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "base/xdr.h"
#include "model/kv/transaction.h"

namespace rkv::sim {
namespace {

using kv::Compare;
using ApplyOutcome = kv::Applied::Outcome;

// The state in the middle of a transaction.
class Draft {
 public:
  Draft(const KeyStates& before, Position position) : before_(before), position_(position) {}

  KeyState at(const std::string& key) const {
    if (const auto found = changes_.find(key); found != changes_.end()) return found->second;
    const auto found = before_.find(key);
    return found == before_.end() ? KeyState() : found->second;
  }

  void put(const std::string& key, std::string value, kv::LeaseId lease) {
    const KeyState old = at(key);
    changes_[key] = {true,
                     old.present ? old.version + 1 : 1,
                     std::move(value),
                     old.present ? old.created : position_,
                     position_,
                     lease};
  }

  void del(const std::string& key) { changes_[key] = {}; }

  std::vector<std::string> present_in(const std::string& first, const std::string& end) const {
    std::vector<std::string> keys;
    for (const KeyStates* const states : {&before_, &changes_}) {
      for (const auto& [key, state] : *states) {
        if (key >= first && (end.empty() || key < end) && at(key).present) keys.push_back(key);
      }
    }
    std::sort(keys.begin(), keys.end());
    keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
    return keys;
  }

  // A key that was created and removed in the transaction has not changed.
  KeyStates take_changes() {
    std::erase_if(changes_, [this](const auto& change) {
      const auto found = before_.find(change.first);
      const bool was_present = found != before_.end() && found->second.present;
      return !change.second.present && !was_present;
    });
    return std::move(changes_);
  }

 private:
  const KeyStates& before_;
  const Position position_;
  KeyStates changes_;
};

std::uint64_t number_of(const KeyState& state, Compare::Target target) {
  if (!state.present) return 0;
  if (target == Compare::Target::kVersion) return state.version;
  if (target == Compare::Target::kCreated) return state.created;
  if (target == Compare::Target::kModified) return state.modified;
  if (target == Compare::Target::kLease) return state.lease;
  return 1;
}

bool holds(const Compare& compare, const KeyState& state) {
  int order = 0;
  if (compare.target == Compare::Target::kValue) {
    if (!state.present) return compare.relation == Compare::Relation::kNotEqual;
    order = state.value.compare(compare.value);
  } else {
    const std::uint64_t number = number_of(state, compare.target);
    order = number < compare.number ? -1 : number > compare.number ? 1 : 0;
  }
  if (compare.relation == Compare::Relation::kEqual) return order == 0;
  if (compare.relation == Compare::Relation::kNotEqual) return order != 0;
  return compare.relation == Compare::Relation::kLess ? order < 0 : order > 0;
}

std::optional<std::int64_t> to_number(const std::string& text) {
  const bool has_digits = text.find_first_not_of("-0123456789") == std::string::npos;
  if (text.empty() || !has_digits) return std::nullopt;
  errno = 0;
  char* end = nullptr;
  const long long number = std::strtoll(text.c_str(), &end, 10);
  if (errno != 0 || *end != '\0') return std::nullopt;
  return number;
}

ApplyOutcome incr(const kv::Step& step, Draft& draft, kv::StepResult& result) {
  const KeyState state = draft.at(step.key);
  const std::optional<std::int64_t> number =
      state.present ? to_number(state.value) : std::optional<std::int64_t>(0);
  if (!number) return ApplyOutcome::kInvalid;
  const __int128 sum = static_cast<__int128>(*number) + step.amount;
  if (sum > INT64_MAX || sum < INT64_MIN) return ApplyOutcome::kInvalid;
  result.number = static_cast<std::int64_t>(sum);
  draft.put(step.key, std::to_string(result.number), state.lease);
  return ApplyOutcome::kApplied;
}

ApplyOutcome run(const kv::Step& step, Draft& draft, kv::StepResult& result) {
  const KeyState before = draft.at(step.key);
  result.kind = step.kind;
  const bool is_get = step.kind == kv::Step::Kind::kGet;
  const bool may_tell =
      is_get || step.kind == kv::Step::Kind::kPut || step.kind == kv::Step::Kind::kDel;
  if (before.present && may_tell && (is_get || step.wants_entry)) {
    result.entry = kv::Entry{step.wants_entry ? before.value : std::string(), before.version,
                             before.created, before.modified, before.lease};
  }
  switch (step.kind) {
    case kv::Step::Kind::kGet:
      return ApplyOutcome::kApplied;
    case kv::Step::Kind::kPut:
      draft.put(step.key, step.value, step.lease);
      break;
    case kv::Step::Kind::kDel:
      result.version = before.version;
      draft.del(step.key);
      return ApplyOutcome::kApplied;
    case kv::Step::Kind::kIncr:
      if (const ApplyOutcome outcome = incr(step, draft, result);
          outcome != ApplyOutcome::kApplied) {
        return outcome;
      }
      break;
    case kv::Step::Kind::kAppend:
      draft.put(step.key, before.value + step.value, before.lease);
      result.size = before.value.size() + step.value.size();
      break;
    case kv::Step::Kind::kDelRange:
      for (const std::string& key : draft.present_in(step.key, step.value)) {
        draft.del(key);
        ++result.removed;
      }
      return ApplyOutcome::kApplied;
  }
  result.version = draft.at(step.key).version;
  return ApplyOutcome::kApplied;
}

// Compares results without positions that are not checked.
bool is_same(const kv::StepsResult& one, kv::StepsResult other) {
  if (one.results.size() != other.results.size()) return false;
  for (std::size_t i = 0; i < one.results.size(); ++i) {
    const std::optional<kv::Entry>& entry = one.results[i].entry;
    std::optional<kv::Entry>& told = other.results[i].entry;
    if (entry && told && entry->modified == 0) told->created = told->modified = 0;
  }
  return one == other;
}

}  // namespace

Effect refusal(ApplyOutcome outcome) {
  Effect effect;
  effect.outcome = outcome;
  effect.has_reason = true;
  return effect;
}

Effect effect_of(const kv::Transaction& transaction, const KeyStates& before, Position position,
                 const LeaseStates& leases) {
  Draft draft(before, position);
  kv::StepsResult told;
  told.succeeded = std::all_of(
      transaction.compares.begin(), transaction.compares.end(),
      [&draft](const Compare& compare) { return holds(compare, draft.at(compare.key)); });
  for (const kv::Step& step : told.succeeded ? transaction.then : transaction.otherwise) {
    const ApplyOutcome outcome = run(step, draft, told.results.emplace_back());
    if (outcome != ApplyOutcome::kApplied) return refusal(outcome);
    if (step.lease != 0 && !leases.contains(step.lease)) return refusal(ApplyOutcome::kNotFound);
  }
  return {draft.take_changes(), ApplyOutcome::kApplied, 0, std::move(told)};
}

Effect effect_of(const kv::Command& command, const KeyStates& before, Position position,
                 const LeaseStates& leases) {
  if (command.kind == kv::Command::Kind::kTransaction) {
    return effect_of(*command.transaction, before, position, leases);
  }
  if (command.kind == kv::Command::Kind::kEpoch || command.kind == kv::Command::Kind::kMembers) {
    return {};
  }
  Draft draft(before, position);
  Effect effect;
  if (command.kind == kv::Command::Kind::kPut) {
    draft.put(command.key, command.value, 0);
    effect.version = draft.at(command.key).version;
  } else {
    effect.version = draft.at(command.key).version;
    if (!draft.at(command.key).present) effect.outcome = ApplyOutcome::kNotFound;
    draft.del(command.key);
  }
  effect.changes = draft.take_changes();
  return effect;
}

// A refusal must have a text, but its wording is not checked.
bool tells(const kv::Applied& applied, const Effect& effect) {
  if (applied.outcome != effect.outcome || applied.version != effect.version) return false;
  if (effect.has_reason) {
    return applied.result != nullptr && !applied.result->empty();
  }
  if (effect.renewed) {
    return applied.result != nullptr && *applied.result == xdr::encode(*effect.renewed);
  }
  if (!effect.told) return applied.result == nullptr;
  if (applied.result == nullptr) return false;
  const Result<kv::StepsResult> told = kv::decode_result(*applied.result);
  return told.ok() && is_same(*effect.told, told.value());
}

bool is_so(const kv::Entry* entry, const KeyState& state) {
  if (entry == nullptr) return !state.present;
  const bool same_positions =
      state.modified == 0 || (entry->modified == state.modified && entry->created == state.created);
  return state.present && entry->version == state.version && entry->value == state.value &&
         entry->lease == state.lease && same_positions;
}

bool is_so(const std::vector<kv::Change>& changes, const Effect& expected, Position position) {
  if (changes.size() != expected.changes.size()) return false;
  return std::all_of(changes.begin(), changes.end(), [&](const kv::Change& change) {
    const auto found = expected.changes.find(change.key);
    if (found == expected.changes.end()) return false;
    const kv::Entry* const entry = change.entry ? &*change.entry : nullptr;
    return is_so(entry, found->second) && (entry == nullptr || entry->modified == position);
  });
}

bool is_so(const std::vector<kv::LeaseChange>& changes, const Effect& expected) {
  std::map<kv::LeaseId, std::optional<kv::Lease>> leases;
  for (const kv::LeaseChange& change : changes) leases[change.id] = change.lease;
  return leases == expected.leases;
}

std::string flaw_of(const kv::ScanPage& page, const kv::Scan& scan, const KeyStates& states) {
  std::vector<std::pair<std::string, KeyState>> range;
  for (const auto& [key, state] : states) {
    const bool is_in = key >= scan.first && (scan.end.empty() || key < scan.end);
    if (is_in && state.present) range.emplace_back(key, state);
  }
  if (scan.reverse) std::reverse(range.begin(), range.end());
  if (page.count > range.size()) return "has keys that were not there";
  if (page.count > scan.entries_max && !scan.counts_all) return "has more keys than were asked for";
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < page.count; ++i) {
    bytes += range[i].first.size() + range[i].second.value.size();
  }
  if (!page.more && page.count < range.size()) return "says that nothing follows";
  const bool counts = scan.what == kv::RangeWhat::kCount;
  if (page.entries.size() != (counts ? 0 : page.count)) return "has other keys than it counts";
  // A page that ends early may end at a key that was not there. The next one begins behind it.
  const auto is_covered = [&](const auto& each) {
    return scan.reverse ? each.first >= page.last : each.first <= page.last;
  };
  if (page.more && (page.last.empty() || !kv::Range{scan.first, scan.end}.contains(page.last) ||
                    std::cmp_not_equal(std::ranges::count_if(range, is_covered), page.count))) {
    return "ends at another key";
  }
  for (std::size_t i = 0; i < page.entries.size(); ++i) {
    const kv::ScannedEntry& entry = page.entries[i];
    const KeyState& state = range[i].second;
    const bool same_positions =
        state.modified == 0 || (entry.modified == state.modified && entry.created == state.created);
    const bool same_value =
        entry.value == (scan.what == kv::RangeWhat::kKeys ? std::string() : state.value);
    if (entry.key != range[i].first || entry.version != state.version || !same_value ||
        entry.lease != state.lease || !same_positions) {
      return "has something else under " + range[i].first + " than was there";
    }
  }
  return page.bytes == bytes ? "" : "counts other bytes than were there";
}

}  // namespace rkv::sim
