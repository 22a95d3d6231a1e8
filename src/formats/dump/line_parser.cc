#include "formats/dump/line_parser.h"

#include <simdjson.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "base/plain_text.h"

namespace rkv {
namespace {

Json json_of(simdjson::dom::element value) {
  using enum simdjson::dom::element_type;
  Json json;
  switch (value.type()) {
    case OBJECT:
      json = Json::object();
      for (const auto& [name, field] : simdjson::dom::object(value))
        json[std::string(name)] = json_of(field);
      return json;
    case ARRAY:
      json = Json::array();
      for (const simdjson::dom::element each : simdjson::dom::array(value))
        json.push_back(json_of(each));
      return json;
    case STRING:
      return std::string_view(value);
    case INT64:
    case UINT64:
      return value.is_uint64() ? Json(std::uint64_t(value)) : Json(std::int64_t(value));
    case DOUBLE:
      return double(value);
    case BOOL:
      return bool(value);
    default:
      return json;
  }
}

}  // namespace

struct LineParser::Simd {
  simdjson::dom::parser parser;
};

LineParser::LineParser(std::size_t items_max)
    : items_max_(items_max), simd_(std::make_unique<Simd>()) {}
LineParser::~LineParser() = default;

Result<Json> LineParser::parse(std::string_view line) {
  if (line.starts_with(kUtf8Mark)) line.remove_prefix(kUtf8Mark.size());  // as in joined files
  if (Status limits = check_json_limits(line, items_max_); !limits.ok()) return limits;
  simdjson::dom::element value;
  const simdjson::error_code error = simd_->parser.parse(line.data(), line.size()).get(value);
  if (error == simdjson::SUCCESS && value.is_object()) return json_of(value);
  if (error == simdjson::MEMALLOC)
    return Status(StatusCode::kOverLimit, "there is no memory for it");
  if (error == simdjson::NUMBER_ERROR) return Status::invalid("a number is wrong, or too large");
  return Status::invalid("this is not a JSON object in UTF-8; is the dump cut off here?");
}

}  // namespace rkv
