#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// demo: shows five puts, five gets and five deletes, of keys that nobody else uses. Ends at the
// first failure, with its status. Always removes the keys, also after a failure or a signal.
ExitStatus run_demo(const Options& options, Session& session);

}  // namespace rkv::cli
