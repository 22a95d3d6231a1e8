#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "kv/command.h"
#include "kv/entry.h"
#include "kv/lease_table.h"
#include "kv/store.h"
#include "kv/transaction.h"

namespace rkv::kv {

// The parts of the state that a transaction reads: everything that evaluate() needs.
struct ReadSet {
  // The entry of every key of keys_of(transaction); without its value if the key is not in
  // keys_of_values().
  std::map<std::string, std::optional<Entry>, std::less<>> entries;
  // The bytes of these values. If they exceed kTxnValuesSizeMax, some values may be missing.
  std::size_t values_size = 0;
  // The first keys of the range that each branch removes, as many as range_scan() asks for.
  std::vector<std::string> then_range;
  std::vector<std::string> otherwise_range;
  const LeaseTable* leases = nullptr;  // of the same state; null: there are none
};

// The scan that finds the keys of the range that these steps remove; nothing if they remove none.
std::optional<Scan> range_scan(const std::vector<Step>& steps);

// The result and the changes of a transaction.
struct Evaluation {
  Applied applied;  // at the position that evaluate() was given
  std::vector<Change> changes;
};

// Evaluates a transaction on its read set. If it writes, `position` is its own. Also returns
// kOverLimit if the transaction needs more than kTxnValuesSizeMax bytes of values. `caller`: see
// Command::caller.
Evaluation evaluate(const Transaction& transaction, const ReadSet& read_set, Position position,
                    std::string_view caller = {});

}  // namespace rkv::kv
