#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// rkv load --users-to DIR SNAPSHOT: writes etcd's users and roles as the files of rkv-etcd, and
// names all that they lack. It asks no server, and overwrites nothing. The files are synced when it
// succeeds; a failure leaves neither.
ExitStatus run_load_users(const Options& options);

}  // namespace rkv::cli
