#pragma once

#include <string>

#include "rkv/history/review.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// The command that undoes these revisions, for the user's shell. It has the range and --with-leases
// of `options`, and the session's options for servers, TLS and the timeout.
std::string undo_command_line(Revisions revisions, const Options& options, const Session& session);

}  // namespace rkv::cli
