#pragma once

#include <vector>

#include "base/ids.h"
#include "model/kv/changes.h"
#include "model/kv/command.h"
#include "store/cache/store.h"

namespace rkv::kv {

// The result and the changes of a command about leases or marks.
struct LeaseEvaluation {
  Applied applied;
  std::vector<Change> changes = {};
  OtherChanges others = {};
};

// An id that is not in the table, below 2^63. It follows from the position of the grant, but
// differs so much from its neighbours that a mistyped id hits no other lease.
LeaseId new_lease_id(const LeaseTable& leases, Position position);

// Whether the command is about leases or marks. Such a command names no key.
inline bool is_lease_command(const Command& command) {
  return command.kind >= Command::Kind::kLevel;
}

// Evaluates a command for which is_lease_command() is true. `store` must have applied all commands
// before `position`.
LeaseEvaluation evaluate_lease_command(const Command& command, const Store& store,
                                       Position position);

}  // namespace rkv::kv
