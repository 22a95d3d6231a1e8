#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "base/json.h"

namespace rkv {

// Parses the lines of a dump. The result of each line is that of parse_json().
//
// simdjson reads the usual line, an object of strings and positive numbers, many times as fast as
// parse_json(). All other lines go to parse_json(), which therefore decides what is refused.
class LineParser {
 public:
  // A longer line goes to parse_json() too: simdjson reserves 14 times the size of a line.
  static constexpr std::size_t kQuickLineSizeMax = std::size_t{2} << 20;

  // `items_max`: as for parse_json(); at least 1.
  explicit LineParser(std::size_t items_max);
  ~LineParser();
  LineParser(const LineParser&) = delete;
  LineParser& operator=(const LineParser&) = delete;

  Json parse(std::string_view line);

 private:
  struct Simd;
  const std::size_t items_max_;
  const std::unique_ptr<Simd> simd_;
};

}  // namespace rkv
