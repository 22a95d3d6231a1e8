#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "transaction.h"

namespace rkv::linearizability {

// A time on a clock that all processes of a recording share, in any unit.
using Time = std::uint64_t;
constexpr Time kNever = UINT64_MAX;

// The request. Operations that have a condition, increment or append are kTransact, also for one
// key. A kList is one page of a range.
enum class Kind { kPut, kGet, kDel, kTransact, kList };

// The outcome that the process got.
enum class Outcome {
  kOk,        // kTransact: one of its branches ran, maybe an empty one
  kNotFound,  // kGet, kDel: there was no such key
  kRefused,   // certainly nothing happened
  kUnknown,   // no answer: it may have happened at any time since, may still happen, or never will
};

// The consistency of a read. Writes are always linearizable.
enum class Consistency {
  kLinearizable,
  kSequential,  // own writes are seen, and the state never gets older: see sequential.h
  kEventual,    // any state that existed at some time
};

// The request of a kList.
struct ListQuery {
  Range range;
  bool reverse = false;  // from the last key to the first
  // The page is not the first one: it shows the same state as the pages before it.
  bool goes_on = false;
  std::string behind;  // with goes_on: the last key of the pages before; empty: not known
};

struct ListedKey {
  std::string key;
  // If they were returned; created and modified are slots.
  std::optional<std::string> value = std::nullopt;
  std::optional<std::uint64_t> version = std::nullopt;
  std::optional<std::uint64_t> created = std::nullopt;
  std::optional<std::uint64_t> modified = std::nullopt;
};

// The answer to a kList.
struct ListResult {
  std::vector<ListedKey> keys;         // in the requested order
  std::optional<std::uint64_t> count;  // the number of keys, in place of the keys
  bool more = false;                   // there are more keys after this page
};

// One call of one process: its request, times and answer.
struct Operation {
  std::uint64_t process = 0;  // the process that called; it may have several operations under way
  Time invoked = 0;
  Time returned = kNever;  // kNever with kUnknown; else at or after `invoked`
  Kind kind = Kind::kPut;
  std::string key;       // not for kTransact and kList
  std::string argument;  // kPut: the value to write
  Outcome outcome = Outcome::kUnknown;
  // With kOk, if it was returned: for a kPut the key's new version, for a kGet the version that was
  // read, for a kDel the version that was removed. A key's version counts its changes (puts,
  // increments, appends) since it was created, from 1.
  std::optional<std::uint64_t> version = std::nullopt;
  std::string value;  // kGet with kOk: the value that was read
  // kGet with kOk, if they were returned: the slots of the write that created the key and of its
  // last change.
  std::optional<std::uint64_t> created = std::nullopt;
  std::optional<std::uint64_t> modified = std::nullopt;
  Transaction transaction = {};       // kTransact: the request
  TransactionResult transacted = {};  // kTransact with kOk: the results
  ListQuery list = {};                // kList: the request
  ListResult listed = {};             // kList with kOk: the results
  Consistency consistency = Consistency::kLinearizable;
  // The slot in the answer: for a write its own slot, for a read the slot of the last write in the
  // state that was read. Without a total order of writes there is none.
  std::optional<std::uint64_t> position = std::nullopt;
};

using Recording = std::vector<Operation>;

// Every key that the operation names, each once; none for a kList.
std::vector<std::string> keys_of(const Operation& operation);

// Whether the operation can never change anything.
bool is_read(const Operation& operation);

// The operation as one readable line: process 3 put "k" = "v" -> version 2 [10, 20]
std::string to_text(const Operation& operation);
// The same on a line of its own, below others.
std::string line_of(const Operation& operation);

}  // namespace rkv::linearizability
