#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "part.h"

namespace rkv::linearizability {

// Explains why the operations of one key or group of keys have no order. The text names the first
// answer, in order of time, after which there is no order any more; an order of everything up to
// there; and the operations that were under way. Each search takes at most `steps_max` steps; if
// they are not enough, the text may name a later answer.
std::string counterexample(const std::vector<Part>& parts, std::uint64_t steps_max);

// The text for searches without a result: the number of keys or groups of keys, including that of
// these operations.
std::string undecided_text(const std::vector<Part>& parts, std::size_t groups,
                           std::uint64_t steps_max);

}  // namespace rkv::linearizability
