#include "base/json.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/bytes.h"

namespace rkv {

void add_bytes(Json& object, const std::string& name, std::string_view bytes) {
  if (is_text(bytes)) {
    object[name] = bytes;
  } else {
    object[name + "_base64"] = to_base64(bytes);
  }
}

std::optional<std::string> find_bytes(const Json& object, const std::string& name) {
  const auto plain = object.find(name);
  const auto encoded = object.find(name + "_base64");
  if ((plain == object.end()) == (encoded == object.end())) return std::nullopt;
  const auto& found = plain == object.end() ? encoded : plain;
  if (!found->is_string()) return std::nullopt;
  const std::string& text = found->get_ref<const std::string&>();
  return plain == object.end() ? from_base64(text) : std::optional(text);
}

std::optional<std::uint64_t> find_number(const Json& object, const std::string& name) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_number_unsigned()) return std::nullopt;
  return found->get<std::uint64_t>();
}

std::size_t end_of_string(std::string_view text, std::size_t begin) {
  for (std::size_t at = begin; (at = text.find(text[begin], at + 1)) != text.npos;) {
    const std::size_t backslashes = at - 1 - text.find_last_not_of('\\', at - 1);
    if (backslashes % 2 == 0) return at;
  }
  return text.size();
}

Status check_json_limits(std::string_view text, std::size_t items_max) {
  std::size_t levels = 0;
  std::size_t items = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') i = end_of_string(text, i);
    const bool opens = c == '[' || c == '{';
    if ((c == ']' || c == '}') && levels > 0) --levels;
    if (opens && ++levels > kJsonLevelsMax) {
      return {StatusCode::kOverLimit,
              fmt::format("the JSON has more than {} levels, which is the limit", kJsonLevelsMax)};
    }
    if ((opens || c == ',') && ++items > items_max) {
      return {StatusCode::kOverLimit,
              fmt::format("the JSON has more than {} fields and elements, which is the limit",
                          items_max)};
    }
  }
  return Status();
}

Json parse_json(std::string_view text, std::size_t items_max) {
  if (!check_json_limits(text, items_max).ok()) return Json::value_t::discarded;
  return Json::parse(text, nullptr, false);
}

std::string to_text(const Json& json) {
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

std::string to_line(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace rkv
