#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// `load --replace FILE`: makes the range of a dump in the cluster equal to the dump.
ExitStatus run_replace(const Options& options, Session& session);

}  // namespace rkv::cli
