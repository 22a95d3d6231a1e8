#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rkv {

// Numbers of bytes as people read and type them. All units are powers of 1024.

// "512 bytes", "1.5 MiB", "50.0 GiB". Rounded down, and equal on all machines.
std::string size_text(std::uint64_t bytes);
// "40.0 GiB of 50.0 GiB (80 %)", or "40.0 GiB" if the limit is 0.
std::string size_of_limit_text(std::uint64_t bytes, std::uint64_t limit);

// Reads "500M", "8Gi", "1.5 GiB" or "8gb". A plain number counts in units of `plain_unit` bytes.
// Nothing if the text is no size below 2^60.
std::optional<std::uint64_t> parse_size(std::string_view text, std::uint64_t plain_unit = 1);

}  // namespace rkv
