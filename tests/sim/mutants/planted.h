#pragma once

#include <bit>  // for the patches
#include <cstdlib>
#include <string_view>

namespace rkv {

// Whether this bug is active in this run: the one that $RKV_PLANTED names. Used only by
// the patches here, which add the bugs to a copy of src/; the product does not have them.
inline bool planted(std::string_view bug) {
  static const char* const name = std::getenv("RKV_PLANTED");
  static const std::string_view chosen = name == nullptr ? std::string_view() : name;
  return chosen == bug;
}

}  // namespace rkv
