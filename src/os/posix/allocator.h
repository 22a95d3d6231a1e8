#pragma once

#include "base/time.h"

namespace rkv::posix {

// jemalloc keeps freed memory for later use. With another allocator, these functions do nothing.
// They are thread-safe.

// Sets how long it does so.
void keep_freed_memory_for(Duration time);
// Returns all freed memory to the system now.
void return_freed_memory();

}  // namespace rkv::posix
