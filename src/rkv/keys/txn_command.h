#pragma once

#include <string_view>

#include "rkv/io/line_source.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// Whether a line of the shell with these options begins a transaction on the following lines. If
// the line is refused, the following lines are not commands either: the error ends with
// kLinesAreDropped, and drop_transaction() reads the lines up to `end`. If `end` is missing, it
// writes that to standard error.
bool has_lines_of_its_own(const Options& options);
constexpr std::string_view kLinesAreDropped = "; the lines up to 'end' are dropped";
void drop_transaction(LineSource& lines);

}  // namespace rkv::cli
