#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// Runs options.command with its arguments, or shows the help or the version if the options ask for
// it. Writes all errors to standard error before it returns.
ExitStatus run_command(const Options& options, Session& session);

}  // namespace rkv::cli
