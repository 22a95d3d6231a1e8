#pragma once

#include <isa-l/crc.h>

#include <cstdint>
#include <string_view>
#include <utility>

#include "base/check.h"

namespace rkv {

// CRC-32C (Castagnoli; RFC 3720, appendix B.4) of bytes that come in pieces of under 2 GiB. Pass
// `crc` 0 with the first piece, and the previous result with each further one.
inline std::uint32_t crc32c(std::uint32_t crc, std::string_view bytes) {
  RKV_CHECK(std::in_range<int>(bytes.size()), "no record or file part is that long");
  return ~crc32_iscsi(reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data())),
                      static_cast<int>(bytes.size()), ~crc);
}

}  // namespace rkv
