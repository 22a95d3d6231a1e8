#include "base/byte_size.h"

#include <fmt/format.h>

#include <charconv>
#include <cmath>
#include <cstddef>
#include <system_error>

#include "base/plain_text.h"

namespace rkv {
namespace {

constexpr unsigned kBitsOfUnit = 10;

}  // namespace

std::string size_text(std::uint64_t bytes) {
  constexpr std::string_view kUnits = "KMGTP";
  if (bytes >> kBitsOfUnit == 0) return fmt::format("{} byte{}", bytes, bytes == 1 ? "" : "s");
  std::size_t unit = 0;
  for (; unit + 1 < kUnits.size() && bytes >> 2 * kBitsOfUnit != 0; ++unit) bytes >>= kBitsOfUnit;
  const std::uint64_t tenths = bytes * 10 >> kBitsOfUnit;
  return fmt::format("{}.{} {}iB", tenths / 10, tenths % 10, kUnits[unit]);
}

std::string size_of_limit_text(std::uint64_t bytes, std::uint64_t limit) {
  if (limit == 0) return size_text(bytes);
  return fmt::format("{} of {} ({} %)", size_text(bytes), size_text(limit), bytes * 100 / limit);
}

std::optional<std::uint64_t> parse_size(std::string_view text, std::uint64_t plain_unit) {
  constexpr std::string_view kUnits = "kmgt";
  constexpr double kBeyond = 0x1p60;
  double number = 0;
  const auto [end, error] =
      std::from_chars(text.begin(), text.end(), number, std::chars_format::fixed);
  if (error != std::errc()) return std::nullopt;
  std::string unit = in_lower_case(std::string_view(end, text.end()));
  if (unit.starts_with(' ')) unit.erase(0, 1);
  if (unit.empty()) {
    number *= static_cast<double>(plain_unit);
  } else if (unit != "b") {
    const std::size_t index = kUnits.find(unit.front());
    const std::string_view rest = std::string_view(unit).substr(1);
    if (index == std::string_view::npos ||
        (!std::string_view("ib").starts_with(rest) && rest != "b")) {
      return std::nullopt;
    }
    number = std::ldexp(number, static_cast<int>((index + 1) * kBitsOfUnit));
  }
  if (!std::isfinite(number) || number < 0 || number >= kBeyond) return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

}  // namespace rkv
