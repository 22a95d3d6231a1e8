#include "formats/dump/line_parser.h"

#include <simdjson.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

namespace rkv {

struct LineParser::Simd {
  simdjson::dom::parser parser{kQuickLineSizeMax};
};

LineParser::LineParser(std::size_t items_max)
    : items_max_(items_max), simd_(std::make_unique<Simd>()) {}
LineParser::~LineParser() = default;

Json LineParser::parse(std::string_view line) {
  simdjson::dom::object fields;
  if (line.empty() || line.size() > kQuickLineSizeMax ||
      simd_->parser.parse(line.data(), line.size()).get(fields) != simdjson::SUCCESS ||
      fields.size() > items_max_) {
    return parse_json(line, items_max_);
  }
  Json object = Json::object();
  for (const auto& [name, value] : fields) {
    std::string_view text;
    std::uint64_t number = 0;
    if (value.get(text) == simdjson::SUCCESS) {
      object[std::string(name)] = text;
    } else if (value.get(number) == simdjson::SUCCESS && number != 0) {  // a 0 may have been -0
      object[std::string(name)] = number;
    } else {
      return parse_json(line, items_max_);
    }
  }
  return object;
}

}  // namespace rkv
