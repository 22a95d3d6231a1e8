#pragma once

#include "base/status.h"

namespace rkv::daemon {

// The work of main(): reads the options, then prints help, recovers a replica, or serves until a
// signal stops it. Returns the exit status. Call it once, on the main thread.
int run_program(int argument_count, char** arguments, char** environment);

// Prints to stderr why rkvd does not start. Returns the exit status: 2 for kInvalid, else 1.
int refuse_to_start(const Status& status);

}  // namespace rkv::daemon
