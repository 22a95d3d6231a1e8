#pragma once

#include <absl/functional/function_ref.h>

#include <optional>

#include "base/ids.h"
#include "base/status.h"
#include "client/core/client.h"

namespace rkv::cli {

// Consecutive revisions, from 1. Empty if `last` is below `first`.
struct Revisions {
  Position first = 0;
  Position last = 0;

  bool operator==(const Revisions&) const = default;
  static void fields(auto& io, auto& it) { io(it.first, it.last); }
};

// Which changes and values a review wants.
struct ReviewFilter {
  bool only_deletes = false;
  Position values_below = 0;    // see kv::Review
  bool is_of_replaced = false;  // the same
};
using ChangeVisitor = absl::FunctionRef<Status(client::Event& change)>;

// Visits the changes that these revisions have made to a range, in their order, with one page in
// memory. Each has its previous entry, and no values but those that `filter` asks for. It ends
// with the first failure of `visit`, which may change `range` for the later revisions.
// kRevisionGone: no replica has them. kDenied also behind a compaction, except for an admin.
Status review_changes(client::Client& client, const client::Range& range, Revisions revisions,
                      ChangeVisitor visit, const ReviewFilter& filter = {});

// The widest range around this one that the caller may read. Nothing if it may not read this one.
std::optional<client::Range> readable_around(const client::Range& range,
                                             const client::Identity& caller);

}  // namespace rkv::cli
