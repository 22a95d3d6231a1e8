#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/json.h"

namespace rkv::linearizability {

// Base64 of RFC 4648, section 4, with padding. from_base64() returns nothing if the text is not
// valid.
std::string to_base64(std::string_view bytes);
std::optional<std::string> from_base64(std::string_view text);

// Adds the bytes as `name` if they are text, else in base64 as `name`_base64. Written independently
// of src/rkv, because the checker reads what that code writes, and the simulator has no command
// line.
void add_bytes(Json& object, const std::string& name, std::string_view bytes);

}  // namespace rkv::linearizability
