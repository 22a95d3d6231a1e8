// The program of arm64_check.sh. It compares both ways to CRC-32C, at each length and alignment.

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
      is_right = is_right && rkv::crc32c(77, part) == rkv::crc32c_portable(77, part);
    }
  }
  if (!is_right) std::puts("CRC-32C is wrong");
  return is_right ? 0 : 1;
}
