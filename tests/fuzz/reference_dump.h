#pragma once

#include <string_view>

#include "formats/dump/line_parser.h"

namespace rkv::fuzz {

// Each function says whether the quick code of dumps agrees with a plain and slow way.

// `parser` has kDumpLineItemsMax, and gives what parse_json() gives.
bool parses_as_reference(LineParser& parser, std::string_view line);
// to_base64() and from_base64() of these bytes are those of RFC 4648, done bit by bit.
bool has_reference_base64(std::string_view bytes);
// dump_entry() is what the JSON library writes.
bool has_reference_entry(std::string_view key, std::string_view value, bool has_lease);

}  // namespace rkv::fuzz
