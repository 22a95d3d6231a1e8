#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// load DIR|FILE|-: many puts, pipelined. Returns the status of the worst failure. Shows a progress
// line if standard error is a terminal.
ExitStatus run_load(const Options& options, Session& session);

}  // namespace rkv::cli
