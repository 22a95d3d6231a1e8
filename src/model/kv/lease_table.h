#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "base/check.h"
#include "model/kv/lease.h"

namespace rkv::kv {

// The leases of a state, each with its keys. All of it is in memory.
class LeaseTable {
 public:
  struct Row {
    Lease lease;
    std::set<std::string, std::less<>> keys;
  };
  using Rows = std::map<LeaseId, Row>;

  const Rows& rows() const { return rows_; }
  // About the memory that it takes.
  std::size_t bytes() const { return rows_.size() * kRowBytes + key_bytes_; }
  static std::size_t bytes_for(std::size_t leases, std::size_t keys, std::size_t key_bytes) {
    return leases * kRowBytes + keys * kKeyBytes + key_bytes;
  }
  // Null if there is no such lease. Valid until the next change.
  const Row* find(LeaseId id) const {
    const auto found = rows_.find(id);
    return found == rows_.end() ? nullptr : &found->second;
  }

  void change(const LeaseChange& change) {
    if (change.lease) {
      rows_[change.id].lease = *change.lease;
    } else if (const auto ended = rows_.extract(change.id)) {
      for (const std::string& key : ended.mapped().keys) key_bytes_ -= kKeyBytes + key.size();
    }
  }
  // A key goes from one lease to another; 0 is none. `from` may have ended, `to` must exist.
  void move_key(std::string_view key, LeaseId from, LeaseId to) {
    if (from == to) return;
    if (const auto old = rows_.find(from); old != rows_.end()) {
      old->second.keys.erase(old->second.keys.find(key));
      key_bytes_ -= kKeyBytes + key.size();
    }
    if (to == 0) return;
    const auto found = rows_.find(to);
    RKV_CHECK(found != rows_.end(), "the lease of a key exists");
    found->second.keys.emplace(key);
    key_bytes_ += kKeyBytes + key.size();
  }

 private:
  static constexpr std::size_t kRowBytes = 256;  // with its deadline in replica::LeaseTimer
  static constexpr std::size_t kKeyBytes = 80;

  Rows rows_;
  std::size_t key_bytes_ = 0;
};

}  // namespace rkv::kv
