#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rkv::linearizability {

// The keys from `first` up to but not including `end`, bytewise.
struct Range {
  std::string first;  // empty: from the first key on
  std::string end;    // empty: to the last key
  bool contains(std::string_view key) const { return key >= first && (end.empty() || key < end); }
  auto operator<=>(const Range&) const = default;
};

// A condition on one key.
struct Compare {
  enum class Target {
    kExists,    // 1 if the key is there, else 0
    kVersion,   // of a missing key: 0
    kCreated,   // the slot of the write that created the key; of a missing key: 0
    kModified,  // the slot of the last write that changed it; of a missing key: 0
    kValue,     // bytewise; a missing key fulfils kNotEqual only
  };
  enum class Relation { kEqual, kNotEqual, kLess, kGreater };

  std::string key;
  Target target = Target::kExists;
  Relation relation = Relation::kEqual;  // of the key's target to the operand
  std::uint64_t number = 0;              // the operand, except for kValue
  std::string value;                     // the operand of kValue
  auto operator<=>(const Compare&) const = default;
};

// One step of a transaction.
struct Step {
  enum class Kind {
    kGet,
    kPut,
    kDel,
    kIncr,    // adds to a signed 64-bit decimal number; a missing key counts as 0. If the value is
              // not a number or the sum is too large, the whole transaction does nothing
    kAppend,  // a missing key is created
    kDelRange,  // removes the keys of a range, at most kDelRangeMax
  };

  Kind kind = Kind::kGet;
  std::string key;          // not for kDelRange
  std::string value;        // kPut: the new value; kAppend: the text to append
  std::int64_t amount = 0;  // kIncr: the number to add
  Range range = {};         // kDelRange
  auto operator<=>(const Step&) const = default;
};

// If every compare holds, the steps of `then` are executed, else those of `otherwise`. They are
// executed in order, each step sees the changes of those before it, and all happen at one moment.
struct Transaction {
  std::vector<Compare> compares;
  std::vector<Step> then;
  std::vector<Step> otherwise;
  auto operator<=>(const Transaction&) const = default;
};

// The result of one step.
struct StepResult {
  bool found = false;  // kGet, kDel: whether the key existed; ignored for other steps
  // If it was returned: for kPut, kIncr and kAppend the key's new version; for kGet, if found, the
  // version that was read; for kDel, if found, the version that was removed.
  std::optional<std::uint64_t> version = std::nullopt;
  std::optional<std::string> value = std::nullopt;    // kGet, if found and returned: the value
  std::optional<std::int64_t> number = std::nullopt;  // kIncr, if returned: the new number
  // kGet, if found and returned: the slots of the write that created the key and of its last
  // change.
  std::optional<std::uint64_t> created = std::nullopt;
  std::optional<std::uint64_t> modified = std::nullopt;
  std::optional<std::uint64_t> removed = std::nullopt;  // kDelRange, if returned: number of removed
                                                        // keys
  bool more = false;                                    // kDelRange: the range has more keys
};

struct TransactionResult {
  bool succeeded = false;           // every compare held
  std::vector<StepResult> results;  // one for each step of the branch that ran
};

// Whether it compares a slot.
bool compares_slot(const Compare& compare);
bool compares_slots(const Transaction& transaction);

// Every key that it names, each once. The keys of a range are not named.
std::vector<std::string> keys_of(const Transaction& transaction);

// Whether a step of either branch removes a range that the key is in.
bool removes(const Transaction& transaction, std::string_view key);

// The branch that runs if every compare holds (`succeeded`), or if one does not.
const std::vector<Step>& branch_of(const Transaction& transaction, bool succeeded);

// Whether no step of either branch writes.
bool is_read(const Transaction& transaction);

// As readable text: from "a" to "b"
std::string to_text(const Range& range);
// The same, in one line:
// transact if version "k" = 3 then put "k" = "v", incr "n" by 1 else get "k"
std::string to_text(const Transaction& transaction);
// succeeded: version 4; 7, version 2
std::string to_text(const Transaction& transaction, const TransactionResult& result);

// The first 40 characters of a key or value, in quotes.
std::string in_quotes(const std::string& bytes);

}  // namespace rkv::linearizability
