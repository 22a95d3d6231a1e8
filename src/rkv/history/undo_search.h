#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>

#include "base/status.h"
#include "client/core/client.h"
#include "rkv/history/review.h"
#include "rkv/history/undo_key.h"

namespace rkv::cli {

// The memory for keys in one pass through the history. More keys take further passes.
constexpr std::size_t kUndoWindowBytes = std::size_t{64} << 20;

struct UndoSpan {
  Revisions revisions;
  Position present = 0;
  // If false, a key wants its entry before the revisions. If true, it wants the one that its last
  // delete in them has removed, and a later put counts as a later change.
  bool only_deletes = false;
};

// Hands over each key of a range that the revisions have changed, once. It has its wanted value,
// and has seen all changes up to the present. Fails as review_changes(), or as `take`.
Status find_undo_keys(client::Client& client, client::Range range, const UndoSpan& span,
                      absl::FunctionRef<Status(UndoKey key)> take);

}  // namespace rkv::cli
