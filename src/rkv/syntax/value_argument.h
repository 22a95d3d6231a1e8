#pragma once

#include <string>

#include "base/status.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// The value that the last argument of a command means: the argument itself, standard input (-) or
// the content of a file (@FILE). With --literal, it is always the argument itself.
Result<std::string> value_of(const Options& options);

// The content of the file that an argument @FILE names. The reason of a failure also says how to
// give a text that begins with @.
Result<std::string> value_of_file(const std::string& argument);

}  // namespace rkv::cli
