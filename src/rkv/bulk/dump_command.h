#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// dump [FILE|-]: writes all keys, or those of a range, in the format that load reads. Under paxos
// they are of one revision. Shows a progress line if standard error is a terminal.
ExitStatus run_dump(const Options& options, Session& session);

}  // namespace rkv::cli
