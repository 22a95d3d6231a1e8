#pragma once

#include <cstddef>
#include <vector>

#include "operation.h"

namespace rkv::linearizability {

// An operation of a recording, and whether its answer is known.
struct Part {
  const Operation* operation = nullptr;
  bool answered = false;
};

// The point where a search cannot continue with an answered operation, so that an unanswered one
// must come first. The numbers are indices of the parts.
struct Blocked {
  std::vector<std::size_t> candidates;  // answered operations, one of which must come next
  std::vector<std::size_t> unused;      // unanswered operations that may come now
  bool behind_put = false;              // the last operation in the order is an unanswered put
};

}  // namespace rkv::linearizability
