#pragma once

#include <string_view>

#include "base/status.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// Parses a line of the shell, on top of the options of the shell. A line may have the options of
// its command and those that option_table() allows in a shell. `command` is returned as it was
// typed, and is empty for an empty line or a comment. kInvalid with a reason for the user if the
// line is wrong. Does not check whether the command exists, has these options, and has the right
// arguments.
Result<Options> parse_shell_line(std::string_view line, const CommonOptions& shell_options);

// Whether a line that parse_shell_line() refuses was meant to begin a transaction on the following
// lines: a `txn` or `trace txn` without a FILE. In doubt the answer is yes, for example if a word
// may be a FILE or the value of an unknown option: otherwise the following lines would run as
// commands, without the conditions of the transaction.
bool begins_transaction(std::string_view line);

}  // namespace rkv::cli
