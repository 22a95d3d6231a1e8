#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/check.h"
#include "kv/lease.h"

namespace rkv::kv {

// The leases of a state, each with its keys. The keys follow from the entries, and are not stored.
class LeaseTable {
 public:
  struct Row {
    Lease lease;
    std::set<std::string, std::less<>> keys;
  };
  using Rows = std::map<LeaseId, Row>;

  const Rows& rows() const { return rows_; }
  // Null if there is no such lease. Valid until the next change.
  const Row* find(LeaseId id) const {
    const auto found = rows_.find(id);
    return found == rows_.end() ? nullptr : &found->second;
  }

  void change(const LeaseChange& change) {
    if (change.lease) {
      rows_[change.id].lease = *change.lease;
    } else {
      rows_.erase(change.id);
    }
  }
  // A key goes from one lease to another; 0 is none. `from` may have ended, `to` must exist.
  void move_key(std::string_view key, LeaseId from, LeaseId to) {
    if (from == to) return;
    if (const auto old = rows_.find(from); old != rows_.end()) {
      old->second.keys.erase(old->second.keys.find(key));
    }
    if (to == 0) return;
    const auto found = rows_.find(to);
    RKV_CHECK(found != rows_.end(), "the lease of a key exists");
    found->second.keys.emplace(key);
  }

 private:
  Rows rows_;
};

}  // namespace rkv::kv
