#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "model/kv/changes.h"
#include "model/kv/command.h"
#include "store/cache/store.h"

namespace rkv::kv {

// The size of the data, and its limit: LIMIT in kv.x has the rules. Both depend on the state alone,
// so all replicas refuse the same commands.

std::uint64_t size_of_data(const Store& store);

// The result of a command whose changes the limit forbids; nothing if they may be applied. The
// store must have applied all commands before `position`, and know the keys of the changes.
std::optional<Applied> refusal_by_size(const Store& store, Position position,
                                       const std::vector<Change>& changes,
                                       const std::vector<LeaseChange>& leases);

}  // namespace rkv::kv
