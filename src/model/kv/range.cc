#include "model/kv/range.h"

#include <algorithm>

namespace rkv::kv {

Range Range::of_prefix(std::string_view prefix) {
  Range range{std::string(prefix), std::string(prefix)};
  // The first key after all keys with this prefix: drop trailing 0xff bytes, then increment the
  // last byte.
  while (!range.end.empty() && range.end.back() == '\xff') range.end.pop_back();
  if (!range.end.empty()) ++range.end.back();
  return range;
}

Range Range::common_with(const Range& other) const {
  const bool ends_first = !end.empty() && (other.end.empty() || end < other.end);
  return {std::max(first, other.first), ends_first ? end : other.end};
}

Range Range::shortened(std::size_t key_size) const {
  const auto bound_of = [key_size](std::string_view bound) {
    return bound.size() <= key_size ? std::string(bound) : of_prefix(bound.substr(0, key_size)).end;
  };
  Range range{bound_of(first), bound_of(end)};
  const bool is_above_all_keys = range.first.empty() && !first.empty();
  if (!is_above_all_keys && !range.is_empty()) return range;
  // The access rules look at an empty range too, so it stays where the client has asked.
  const std::string place = first.substr(0, key_size);
  return {place, place};
}

}  // namespace rkv::kv
