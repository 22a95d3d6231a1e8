#pragma once

#include <memory>

#include "base/log.h"

namespace rkv::posix {

// A logger that writes each line to stderr, after its time (UTC, milliseconds) and level.
// No reader holds it up (stderr_queue.h). Make the first one before the process has other threads.
std::unique_ptr<Logger> make_stderr_logger(LogLevel level);

}  // namespace rkv::posix
