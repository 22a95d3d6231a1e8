#include "base/duration_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <system_error>

#include "base/parse_number.h"

namespace rkv {
namespace {

constexpr double kTypedNsMax = 200 * 365 * 86'400e9;
struct TypedUnit {
  double ns;
  std::array<std::string_view, 5> names;
};
constexpr auto kTypedUnits = std::to_array<TypedUnit>({
    {1, {"ns"}},
    {1e3, {"us", "\u00b5s"}},
    {1e6, {"ms"}},
    {1e9, {"s", "sec", "secs", "second", "seconds"}},
    {60e9, {"m", "min", "mins", "minute", "minutes"}},
    {3600e9, {"h", "hr", "hrs", "hour", "hours"}},
    {86'400e9, {"d", "day", "days"}},
    {7 * 86'400e9, {"w", "week", "weeks"}},
});

// Removes a number and its unit from the front of `text`, and returns their nanoseconds.
std::optional<double> take_term_ns(std::string_view& text) {
  double count = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), count);
  if (error != std::errc() || count < 0) return std::nullopt;
  text = {end, text.end()};
  if (text.starts_with(' ')) text.remove_prefix(1);
  const std::string_view name = text.substr(0, text.find_first_of(" .0123456789"));
  const auto* const unit = std::ranges::find_if(
      kTypedUnits, [name](const TypedUnit& it) { return std::ranges::contains(it.names, name); });
  if (name.empty() || unit == kTypedUnits.end()) return std::nullopt;
  text.remove_prefix(name.size());
  if (text.starts_with(' ')) text.remove_prefix(1);
  return count * unit->ns;
}

std::optional<Duration> typed_duration(double ns) {
  return ns <= kTypedNsMax ? std::optional(Duration{std::llround(ns)}) : std::nullopt;
}

}  // namespace

std::optional<Duration> parse_duration(std::string_view text, Duration plain_unit) {
  if (const auto count = parse_number(text, 0.0); count && plain_unit != Duration()) {
    return typed_duration(*count * static_cast<double>(plain_unit.ns));
  }
  double sum_ns = 0;
  do {
    const std::optional<double> term_ns = take_term_ns(text);
    if (!term_ns) return std::nullopt;
    sum_ns += *term_ns;
  } while (!text.empty());
  return typed_duration(sum_ns);
}

std::string rough_age(std::uint64_t age_s) {
  if (age_s / 86400 >= 2) return fmt::format("{} d", age_s / 86400);
  if (age_s / 3600 >= 2) return fmt::format("{} h", age_s / 3600);
  return age_s / 60 >= 2 ? fmt::format("{} min", age_s / 60) : fmt::format("{} s", age_s);
}

}  // namespace rkv
