#include "model/kv/scan.h"

namespace rkv::kv {

bool Scan::is_of_one_key() const {
  return first.size() == kLargeBounds.key_size ? Range::of_prefix(first).contains(range())
                                               : range().is_one_key();
}

Scan rest_of(const Scan& scan, const ScanPage& page) {
  Scan rest = scan;
  if (scan.reverse) {
    rest.end = page.last;
  } else {
    rest.first = page.last + '\0';
  }
  return rest;
}

}  // namespace rkv::kv
