#pragma once

#include <cstddef>
#include <string>

#include "operation.h"

namespace rkv::linearizability {

struct SequentialReport {
  bool holds = true;
  std::size_t positions = 0;  // answers that have a slot
  std::size_t values = 0;     // keys whose state was compared with the writes up to the slot
  // If a rule is violated: the reason, in several lines of text without the last newline.
  std::string explanation;
};

// Checks whether the slots in a recording can be true. Answers without a slot are not checked, so a
// recording of a protocol without a total order always passes. The rules are:
//
// A process that got a slot never sees an older state. If one of its calls ended before another one
// began, the later one does not have the lower slot. The same holds for the linearizable calls of
// all processes together. Eventual reads, which promise less, are not checked, and neither are the
// pages of a list after the first one, which show the slot of the first.
//
// A read with slot p, of any consistency (a get, also within a transaction that only reads; or a
// list), finds the result of the last write of the key with a slot up to p. If writes of the key
// have an unknown slot (no answer, or an answer without one), their possible results are allowed
// too. If two writes of the key have the same slot, the key is not checked. A list has every
// existing key, in order.
//
// A transaction with slot p that compares slots succeeds only if its compares held just before p.
// (If it failed, other compares may be the reason.)
SequentialReport check_sequential(const Recording& recording);

}  // namespace rkv::linearizability
