#pragma once

#include <string_view>

#include "base/status.h"

namespace rkv::cli {

// Asks "Type yes to <action>: " at the terminal. kInvalid if there is none, and kUnavailable after
// any other answer.
Status ask_for_yes(std::string_view action);

// Whether standard input is a terminal, and a read of it would not stop this process.
bool is_input_typed();

}  // namespace rkv::cli
