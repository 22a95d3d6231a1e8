#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// replicas [--offline]: lists the replicas of the cluster, as the first server that answers knows
// them. With --offline, lists those of the replicas file given with -f.
ExitStatus run_replicas(const Options& options, Session& session);

// status [--all] [--state-hash]: shows the state of each replica of the cluster. On a terminal the
// table is short, unless --all is given. kExitUnavailable if a replica does not answer, or if no
// replica answers a linearizable read.
ExitStatus run_status(const Options& options, Session& session);

// health [--write]: checks that some replica answers a linearizable read, and with --write that
// some replica takes a write, which changes no key. kExitUnavailable if not.
ExitStatus run_health(const Options& options, Session& session);

}  // namespace rkv::cli
