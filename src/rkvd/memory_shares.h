#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <string>

#include "base/status.h"
#include "rkvd/daemon_options.h"

namespace rkv::daemon {

// Divides Options::memory_bytes among the parts of rkvd: docs/operating.txt has the table. If it is
// 0, it becomes half of `allowed`. An option that `is_given` keeps its value, and the cache gets
// that much less. kInvalid if --memory-mb leaves too little for the cache.
Status share_memory(Options& options, std::uint64_t allowed,
                    absl::FunctionRef<bool(const std::string& option)> is_given);

}  // namespace rkv::daemon
