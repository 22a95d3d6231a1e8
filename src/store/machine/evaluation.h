#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "model/kv/command.h"
#include "model/kv/entry.h"
#include "model/kv/lease_table.h"
#include "model/kv/range.h"
#include "model/kv/transaction.h"
#include "store/cache/store.h"

namespace rkv::kv {

// The results of a transaction count this many bytes for each step, besides its value.
constexpr std::size_t kStepResultOverhead = 64;
// The keys that are looked for in the ranges of a branch. Earlier steps may remove some of them.
// One key more than needed shows that there are more.
constexpr std::size_t kRangeKeysMax = kDelRangeMax + kLargeBounds.steps + 1;

// The parts of the state that a transaction reads: everything that evaluate() needs.
struct ReadSet {
  // The entry of every key of keys_of(transaction); without its value if the key is not in
  // keys_of_values(). A value that is only compared may end one byte beyond the longest operand.
  std::map<std::string, std::optional<Entry>, std::less<>> entries;
  // The bytes of these values. If they exceed kTxnValuesSizeMax, some values may be missing.
  std::size_t values_size = 0;
  // The first kRangeKeysMax keys of the ranges that each branch removes, in their order.
  std::vector<std::string> then_range;
  std::vector<std::string> otherwise_range;
  const LeaseTable* leases = nullptr;  // of the same state; null: there are none
};

// The keys that these steps remove by ranges, as ranges in ascending order that do not overlap.
std::vector<Range> removed_ranges(const std::vector<Step>& steps);

// Whether the transaction takes its branch `then`. That needs no keys of ranges.
bool compares_hold(const Transaction& transaction, const ReadSet& read_set);

// The result and the changes of a transaction.
struct Evaluation {
  Applied applied;  // at the position that evaluate() was given
  std::vector<Change> changes;
};

// Evaluates a transaction on its read set. If it writes, `position` is its own. Also returns
// kOverLimit if the transaction needs more than kTxnValuesSizeMax bytes of values. `caller` and
// `is_large`: see Command.
Evaluation evaluate(const Transaction& transaction, const ReadSet& read_set, Position position,
                    std::string_view caller = {}, bool is_large = false);

}  // namespace rkv::kv
