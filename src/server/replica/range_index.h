#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/kv/range.h"

namespace rkv::replica {

// Finds the ranges that contain a key. Each range is filed under the longest prefix that all its
// keys share. So a search takes one look-up for each length of these prefixes, and sees only ranges
// that are near the key. For one thread.
class RangeIndex {
 public:
  using Id = std::uint64_t;

  bool empty() const { return by_prefix_.empty(); }
  void add(const kv::Range& range, Id id);
  // The id must have been added with this range.
  void remove(const kv::Range& range, Id id);
  // The ids of all ranges that contain the key.
  std::vector<Id> find(std::string_view key) const;

 private:
  using Bounds = std::pair<std::string, std::string>;  // first and end

  std::map<std::string, std::map<Bounds, std::set<Id>>, std::less<>> by_prefix_;
  std::map<std::size_t, std::size_t> lengths_;  // of those prefixes, each with their number
};

}  // namespace rkv::replica
