#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

ExitStatus run_whoami(const Options& options, Session& session);

}  // namespace rkv::cli
