#pragma once

#include <string_view>

#include "rkv/io/exit_status.h"
#include "rkv/io/line_source.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// txn [FILE|-]: a transaction from a file, from standard input, typed at a terminal, or from the
// next lines of a shell. kExitOk if every condition held, kExitNotFound if one did not.
ExitStatus run_txn(const Options& options, Session& session);

// Whether a line of the shell with these options begins a transaction on the following lines. If
// the line is refused, the following lines are not commands either: the error ends with
// kLinesAreDropped, and drop_transaction() reads the lines up to `end`. If `end` is missing, it
// writes that to standard error.
bool has_lines_of_its_own(const Options& options);
constexpr std::string_view kLinesAreDropped = "; the lines up to 'end' are dropped";
void drop_transaction(LineSource& lines);

}  // namespace rkv::cli
