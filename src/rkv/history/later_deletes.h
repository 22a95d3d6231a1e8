#pragma once

#include <cstddef>
#include <flat_set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "client/core/client.h"
#include "rkv/history/cluster_history.h"

namespace rkv::cli {

// The keys that were deleted since an undo has judged them. A transaction can require that a key is
// missing, but not that it was missing all the time: only the history shows a put and a delete in
// between. Every function blocks.
class LaterDeletes {
 public:
  // It keeps this many keys, as hashes of 8 bytes. A collision only makes undo name another key.
  static constexpr std::size_t kKeysMax = std::size_t{4} << 20;

  // Knows the deletes in `ranges` after the revision `judged`. `history` must outlive the object.
  LaterDeletes(ClusterHistory& history, std::vector<client::Range> ranges, Position judged)
      : history_(history), ranges_(std::move(ranges)), known_(judged) {}

  // Reads the history up to this revision. Whatever it cannot read is a gap. Fails only if a later
  // try might succeed.
  Status read_up_to(Position last);
  // Passes over the next revision, which is a write of the undo.
  void skip_own_write() { ++known_; }

  bool contains(const std::string& key) const { return hashes_.contains(hash_of(key)); }
  // Whether contains() may miss a key. The first gap prints a warning.
  bool has_gap() const { return has_gap_; }

 private:
  static std::size_t hash_of(const std::string& key) { return std::hash<std::string>()(key); }

  ClusterHistory& history_;
  const std::vector<client::Range> ranges_;
  Position known_;  // the last revision that it has read
  std::flat_set<std::size_t> hashes_;
  bool has_gap_ = false;
};

}  // namespace rkv::cli
