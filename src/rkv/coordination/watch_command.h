#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// rkv watch KEY or a range [-- COMMAND]
ExitStatus run_watch(const Options& options, Session& session);

}  // namespace rkv::cli
