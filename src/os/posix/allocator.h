#pragma once

#include "base/time.h"

namespace rkv::posix {

// jemalloc keeps freed memory for later use. With another allocator, the next two functions do
// nothing. They are thread-safe.

// Sets how long it does so.
void keep_freed_memory_for(Duration time);
// Returns all freed memory to the system now.
void return_freed_memory();

// The allocator of glibc returns large blocks to the system as soon as they are freed. This has it
// keep some MiB, for a program that takes and frees such blocks again and again. It must be called
// while there is one thread.
void keep_large_blocks();

}  // namespace rkv::posix
