#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace rkv::linearizability {

using TextNumber = std::uint32_t;

// Values as numbers: equal values have equal numbers. Results of operations on values are cached.
class TextTable {
 public:
  static constexpr TextNumber kAbsent = 0;   // no value at all
  static constexpr TextNumber kNotTold = 1;  // a value that no operation asks for
  static constexpr TextNumber kFirst = 2;    // the first number of a real value

  TextNumber number_of(std::string_view text);
  // The text of a number, which must not be kAbsent or kNotTold.
  const std::string& text(TextNumber number) const { return texts_[number - kFirst]; }

  // The value followed by the suffix. `value` may be kAbsent.
  TextNumber append(TextNumber value, TextNumber suffix);
  // The sum of `amount` and the value as a decimal number (kAbsent counts as 0); nothing if the
  // value is not a number, or if the sum is not a signed 64-bit number.
  std::optional<std::int64_t> incremented(TextNumber value, std::int64_t amount) const;

  std::uint64_t bytes() const { return bytes_; }

 private:
  std::deque<std::string> texts_;  // never moved: numbers_ points into it
  std::unordered_map<std::string_view, TextNumber> numbers_;
  std::map<std::pair<TextNumber, TextNumber>, TextNumber> appended_;
  std::uint64_t bytes_ = 0;
};

}  // namespace rkv::linearizability
