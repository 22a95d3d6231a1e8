#pragma once

#include <algorithm>
#include <cstddef>

#include "base/ids.h"
#include "model/kv/changes.h"
#include "model/kv/lease_table.h"
#include "store/history/journal.h"

namespace rkv::kv {

// What a store shows to leases, watches and reads at a revision: the leases, the marks, and how far
// its history reaches. For the store's thread.
class Coordination {
 public:
  // All arguments must outlive the object.
  Coordination(const LeaseTable& leases, const StateMarks& marks, const Journal& journal,
               bool keeps_compacted)
      : leases_(leases), marks_(marks), journal_(journal), keeps_compacted_(keeps_compacted) {}

  const LeaseTable& leases() const { return leases_; }
  const StateMarks& marks() const { return marks_; }
  const Journal& journal() const { return journal_; }
  // Neither events nor states below this position may be read. An admin's review `reads_compacted`.
  Position floor(bool reads_compacted) const {
    return reads_compacted && keeps_compacted_ ? journal_.purged() : marks_.compacted;
  }
  // The first position whose events can be read; above the last one if there is none.
  Position oldest(bool reads_compacted = false) const {
    return std::max(journal_.first(), floor(reads_compacted));
  }
  std::size_t history_bytes() const { return keeps_history() ? journal_.bytes() : 0; }
  bool keeps_history() const { return journal_.has_history(); }

 private:
  const LeaseTable& leases_;
  const StateMarks& marks_;
  const Journal& journal_;
  const bool keeps_compacted_;
};

}  // namespace rkv::kv
