#pragma once

#include <string>

#include "base/status.h"
#include "system/lib/chaos/options.h"

namespace rkv::chaos {

// Reads every key of the record at every server, and repeats failed reads until the time is over.
// Prints a line of JSON, and on stderr the first keys that differ from the record. Returns whether
// all are right. Fails if the record cannot be read.
Result<bool> verify(const Options& options);

}  // namespace rkv::chaos
