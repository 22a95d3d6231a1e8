#pragma once

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// completion bash|zsh|fish: prints a script with which that shell completes the commands of rkv.
//
// completion words LINE is used by these scripts. It prints the possible completions at the end of
// a command line, each as WORD<TAB>DESCRIPTION. For keys it asks the servers of that line, for a
// short time. kExitNotFound: a file name is expected there.
//
// completion bash-words LINE TEXT is the same for bash, which does not quote what it inserts. It
// prints the quoted replacements of TEXT, the end of the line.
ExitStatus run_completion(const Options& options, Session& session);

}  // namespace rkv::cli
