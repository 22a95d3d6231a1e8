#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// `load --dry-run FILE`: reads the file, and says whether a cluster under paxos would take it all.
// It asks no server.
ExitStatus run_load_trial(const Options& options);

}  // namespace rkv::cli
