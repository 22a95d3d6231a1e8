#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "part.h"

namespace rkv::linearizability {

enum class Verdict { kLinearizable, kNotLinearizable, kUnknown };

struct SearchResult {
  Verdict verdict = Verdict::kUnknown;
  std::uint64_t steps = 0;         // number of steps
  std::vector<std::size_t> order;  // with kLinearizable: indices of the parts
};

// Whether these parts need a GroupModel, because they have several keys or a transaction. If not,
// they need a RegisterModel.
bool is_group(const std::vector<Part>& parts);

// Searches for an order of all these operations that agrees with their times and with the model of
// their keys, for at most `steps_max` steps. kUnknown if the steps or the memory of the model were
// not enough. The parts are all operations of one key, or of one group of keys; none was refused,
// and every read was answered.
SearchResult search(const std::vector<Part>& parts, std::uint64_t steps_max);

}  // namespace rkv::linearizability
