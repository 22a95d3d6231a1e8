#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "operation.h"
#include "search.h"

namespace rkv::linearizability {

struct CheckOptions {
  // The most steps of the search for one key, or one group of keys. A step needs up to 100 bytes of
  // memory, and 16 bytes for each key of a group; only one group is searched at a time.
  std::uint64_t steps_max = 4'000'000;
};

struct Report {
  // kUnknown: for some key or group of keys the steps or the memory were not enough, and no other
  // one was found to be wrong. Then the result is not known, and a test must fail.
  Verdict verdict = Verdict::kLinearizable;
  std::size_t operations = 0;  // operations that were checked: not refused ones, unanswered reads,
                               // lists, and reads that need not be linearizable
  std::size_t keys = 0;
  std::uint64_t steps = 0;
  // If the recording is not linearizable: the key, and the reason, in several lines of text without
  // the last newline. If the result is unknown: the key.
  std::string explanation;
};

// Checks whether the operations on each key have an order in which each comes between its request
// and its answer and has the result that was returned. Reads with a weaker consistency are ignored,
// and so are lists (sequential.h has rules for them); writes are not.
//
// Keys are independent, except for those that a transaction touches together, also as keys of a
// range that it removes: each such group of keys has one order. The groups are searched in turns,
// with a growing number of steps, so that an obvious error is found before a group that takes long.
// Ends at the first error.
Report check(const Recording& recording, const CheckOptions& options = {});

}  // namespace rkv::linearizability
