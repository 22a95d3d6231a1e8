#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// member list: prints the members of the cluster, as the first server that answers knows them.
//
// member add|remove|replace|move [--no-wait]: changes them, and waits until the change is finished.
// Each may be interrupted and repeated. kExitUnknown if the time is over before.
ExitStatus run_member(const Options& options, Session& session);

}  // namespace rkv::cli
