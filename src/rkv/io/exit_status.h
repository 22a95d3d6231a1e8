#pragma once

#include "base/status.h"

namespace rkv::cli {

// The exit statuses of rkv. Scripts depend on the numbers.
enum ExitStatus : int {
  kExitOk = 0,
  kExitNotFound = 1,  // or a condition did not hold; nothing happened
  kExitUsage = 2,
  kExitUnavailable = 3,  // nothing happened
  kExitUnknown = 4,      // it may have happened, or may yet
  kExitDenied = 5,
  kExitOverLimit = 6,
  kExitError = 7,
  kExitPartlyApplied = 8,
};

ExitStatus exit_status_of(StatusCode code);

// The one of two exit statuses that a command with several parts should return: the failure that
// needs attention most.
ExitStatus worse_of(ExitStatus a, ExitStatus b);

}  // namespace rkv::cli
