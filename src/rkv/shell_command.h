#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// shell: runs the commands that are typed, or the lines of standard input, with one client for all
// of them. Returns kExitOk if a terminal is used, else the status of the worst failure.
ExitStatus run_shell(const Options& options, Session& session);

}  // namespace rkv::cli
