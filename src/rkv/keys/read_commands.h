#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// get KEY..., or a range. The caller has checked that the command has these options. kExitNotFound
// if one of the keys does not exist; a range may be empty. In a shell, the value of a single key is
// followed by a newline.
ExitStatus run_get(const Options& options, Session& session);

// ls [PREFIX]: lists the keys that begin with it, or all keys, as get prints them without values.
ExitStatus run_list(const Options& options, Session& session);

}  // namespace rkv::cli
