#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// put KEY VALUE|-|@FILE, del KEY... or a range, incr KEY [N], append KEY VALUE|-|@FILE. The caller
// has checked the number of arguments and that the command has these options. kExitNotFound if a
// condition does not hold.
ExitStatus run_put(const Options& options, Session& session);
ExitStatus run_del(const Options& options, Session& session);
ExitStatus run_incr(const Options& options, Session& session);
ExitStatus run_append(const Options& options, Session& session);

}  // namespace rkv::cli
