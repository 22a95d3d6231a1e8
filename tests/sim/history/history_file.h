#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "operation.h"

namespace rkv::history {

// Histories as text, with one JSON object on each line; docs/developing.txt has the format.

// The line of an operation, without a newline. `replica` is the replica that answered, for people;
// empty: none.
std::string to_line(const Operation& operation, std::string_view replica = {});

// The operations of a text. Fails at the first wrong line, with `name` and the line's number.
Result<History> parse_history(std::string_view text, std::string_view name);

}  // namespace rkv::history
