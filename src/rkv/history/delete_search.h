#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "base/status.h"
#include "rkv/history/cluster_history.h"
#include "rkv/history/delete_rounds.h"

namespace rkv::cli {

// Finds whole deletes in the history. Every function blocks.
class DeleteSearch {
 public:
  // The next round of a delete comes within this time.
  static constexpr std::uint64_t kRoundGapS = 30;

  // It counts the keys of these ranges, which are in their order. `history` must outlive the
  // object.
  DeleteSearch(ClusterHistory& history, std::vector<client::Range> ranges, bool with_leases);

  // Visits the deletes, the newest first, until `take` returns false. Ranges that the caller reads
  // by different access rules come one after the other.
  Status visit(Revisions revisions, absl::FunctionRef<bool(const Deletion& deletion)> take);
  // The delete that has rounds both up to this revision and behind it. Nothing also after a
  // failure.
  std::optional<Deletion> find_across(Position revision);

 private:
  Status visit_scope(const client::Range& scope, Revisions revisions,
                     absl::FunctionRef<bool(const Deletion& deletion)> take);
  bool are_near(Position earlier, Position later);

  ClusterHistory& history_;
  const std::vector<client::Range> ranges_;
  const bool with_leases_;
  // The widest readable ranges around ranges_. A round is recognised only with all its keys.
  std::vector<client::Range> scopes_;
};

}  // namespace rkv::cli
