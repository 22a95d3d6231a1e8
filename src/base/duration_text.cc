#include "base/duration_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <system_error>
#include <utility>

#include "base/parse_number.h"

namespace rkv {
namespace {

constexpr double kTypedNsMax = 200 * 365 * 86'400e9;
// A name stands before the names with which it begins.
constexpr auto kNsOfUnits = std::to_array<std::pair<std::string_view, double>>({{"ns", 1},
                                                                                {"us", 1e3},
                                                                                {"\u00b5s", 1e3},
                                                                                {"ms", 1e6},
                                                                                {"sec", 1e9},
                                                                                {"s", 1e9},
                                                                                {"min", 60e9},
                                                                                {"m", 60e9},
                                                                                {"h", 3600e9},
                                                                                {"d", 86'400e9}});

// Removes a number and its unit from the front of `text`, and returns their nanoseconds.
std::optional<double> take_term_ns(std::string_view& text) {
  double count = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), count);
  if (error != std::errc() || count < 0) return std::nullopt;
  text = {end, text.end()};
  if (text.starts_with(' ')) text.remove_prefix(1);
  const auto* const unit = std::ranges::find_if(
      kNsOfUnits, [text](const auto& it) { return text.starts_with(it.first); });
  if (unit == kNsOfUnits.end()) return std::nullopt;
  text.remove_prefix(unit->first.size());
  if (text.starts_with(' ')) text.remove_prefix(1);
  return count * unit->second;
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
