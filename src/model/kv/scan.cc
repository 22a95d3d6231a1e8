#include "model/kv/scan.h"

namespace rkv::kv {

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
