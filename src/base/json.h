#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"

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

// The most levels of lists and objects. Copying or printing a value takes stack for each level.
constexpr std::size_t kJsonLevelsMax = 64;

// The index of the quote that closes the one at `begin`; the size of the text if none does.
std::size_t end_of_string(std::string_view text, std::size_t begin);

// kOverLimit if the text has more than kJsonLevelsMax levels, or more than `items_max` fields and
// elements in all. An empty list or object counts as having one. The text need not be valid.
Status check_json_limits(std::string_view text, std::size_t items_max);

// The value of a JSON text. If the text is not valid, or fails check_json_limits(), is_discarded()
// is true of the result. The time grows with the square of the number of fields in an object, so
// long texts from outside need an `items_max`.
Json parse_json(std::string_view text, std::size_t items_max = SIZE_MAX);

// Indented over several lines, with a newline at the end.
std::string to_text(const Json& json);
// On one line, without a newline.
std::string to_line(const Json& json);

}  // namespace rkv
