#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "base/json.h"
#include "base/status.h"

namespace rkv {

// Parses the lines of a dump, with simdjson. It keeps its buffers from line to line. With the
// limits below, it uses at most seven times the size of the longest line in memory.
class LineParser {
 public:
  // `items_max`: as for check_json_limits().
  explicit LineParser(std::size_t items_max);
  ~LineParser();
  LineParser(const LineParser&) = delete;
  LineParser& operator=(const LineParser&) = delete;

  // The object of a line. kInvalid or kOverLimit, with the cause, if the line has none.
  Result<Json> parse(std::string_view line);

 private:
  struct Simd;
  const std::size_t items_max_;
  const std::unique_ptr<Simd> simd_;
};

}  // namespace rkv
