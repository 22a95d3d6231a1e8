#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// rkv lease grant|renew|revoke|show|list
ExitStatus run_lease(const Options& options, Session& session);

}  // namespace rkv::cli
