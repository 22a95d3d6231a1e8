// The program of arm64_check.sh. It compares CRC-32C with Boost's, at each length and alignment.

#include <boost/crc.hpp>
#include <cstdio>
#include <string>
#include <string_view>

#include "base/crc32c.h"

int main() {
  bool is_right = rkv::crc32c(0, std::string(32, '\xFF')) == 0x62A8AB43U;  // RFC 3720, B.4
  std::string bytes;
  for (int i = 0; i < 300; ++i) bytes += static_cast<char>(i * 151);
  for (std::size_t begin = 0; begin < 8; ++begin) {
    for (std::size_t size = 0; begin + size <= bytes.size(); ++size) {
      const std::string_view part(&bytes[begin], size);
      is_right = is_right && rkv::crc32c(0, part) ==
                                 boost::crc<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true>(
                                     part.data(), size);
    }
  }
  if (!is_right) std::puts("CRC-32C is wrong");
  return is_right ? 0 : 1;
}
