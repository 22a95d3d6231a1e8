#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace rkv {

// Objects keep the order in which their fields were added. Sources that create or read JSON include
// <nlohmann/json.hpp>, which takes long to compile.
using Json = nlohmann::ordered_json;

// Adds the bytes as `name` if they are text, else in base64 as `name`_base64.
void add_bytes(Json& object, const std::string& name, std::string_view bytes);

// The bytes that add_bytes() added; nothing if neither field exists, or both do.
std::optional<std::string> find_bytes(const Json& object, const std::string& name);

// A field that is an unsigned 64-bit number; nothing if there is none.
std::optional<std::uint64_t> find_number(const Json& object, const std::string& name);

// The value of a JSON text. If the text is not valid, is_discarded() is true of the result.
Json parse_json(std::string_view text);

// Indented over several lines, with a newline at the end.
std::string to_text(const Json& json);
// On one line, without a newline.
std::string to_line(const Json& json);

}  // namespace rkv
