#include "os/config/values.h"

#include <fmt/format.h>

#include <string_view>

#include "base/byte_size.h"
#include "base/check.h"
#include "base/duration_text.h"

namespace rkv::config {
namespace {

// Boost takes a plus sign before other numbers.
std::string_view without_plus(std::string_view given) {
  return given.substr(given.starts_with('+') ? 1 : 0);
}

const char* suffix_of_size(std::size_t unit) {
  RKV_CHECK(unit == 1 || unit == 1U << 20, "an option counts in bytes or in MiB");
  return unit == 1 ? "" : "Mi";
}

const char* suffix_of_time(Duration unit) {
  if (unit == milliseconds(1)) return "ms";
  if (unit == seconds(1)) return "s";
  RKV_CHECK(unit == seconds(3600), "an option counts in milliseconds, seconds or hours");
  return "h";
}

// `value` and `unit` are both in bytes, or both in nanoseconds. A refusal shows the bounds with the
// unit's `suffix`, because the value may have had another unit.
void check_bounds(std::uint64_t value, std::uint64_t unit, const char* suffix,
                  const Bounds& bounds) {
  const bool is_low = value / unit < bounds.min || (value != 0 && value < unit);
  const bool is_high = (value + unit - 1) / unit > bounds.max;
  if (!is_low && !is_high) return;
  if (is_high || bounds.max < UINT32_MAX) {
    throw po::error(fmt::format("must be from {0}{2} to {1}{2}", bounds.min, bounds.max, suffix));
  }
  throw po::error(bounds.min == 0 ? fmt::format("must be 0, or at least 1{}", suffix)
                                  : fmt::format("must be at least {}{}", bounds.min, suffix));
}

}  // namespace

po::value_semantic* size(std::size_t* target_bytes, std::size_t unit, Bounds bounds) {
  const char* const suffix = suffix_of_size(unit);
  const auto take = [target_bytes, unit, suffix, bounds](const std::string& given) {
    const std::optional<std::uint64_t> bytes = parse_size(without_plus(given), unit);
    if (!bytes) {
      throw po::error(printable(given) + ": not a number from 0, or a size such as 512Mi or 2G");
    }
    check_bounds(*bytes, unit, suffix, bounds);
    *target_bytes = *bytes;
  };
  return text(nullptr, "N")->default_value(std::to_string(bounds.usual))->notifier(take);
}

po::value_semantic* duration(Duration* target, Duration unit, Bounds bounds) {
  const char* const suffix = suffix_of_time(unit);
  const auto take = [target, unit, suffix, bounds](const std::string& given) {
    const std::optional<Duration> time = parse_duration(without_plus(given), unit);
    if (!time) {
      throw po::error(printable(given) +
                      ": not a number from 0, or a time such as 500ms, 1h30m or 7d");
    }
    check_bounds(static_cast<std::uint64_t>(time->ns), static_cast<std::uint64_t>(unit.ns), suffix,
                 bounds);
    *target = milliseconds(time->ms());
  };
  return text(nullptr, "N")->default_value(std::to_string(bounds.usual))->notifier(take);
}

}  // namespace rkv::config
