#include "os/posix/allocator.h"

#include <malloc.h>
#include <sys/types.h>

#include <cstddef>
#include <initializer_list>

// Null unless the program is linked with jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old_value, std::size_t* old_size,
                                     void* value, std::size_t size) noexcept;

namespace rkv::posix {

void keep_freed_memory_for(Duration time) {
  if (mallctl == nullptr) return;
  ssize_t decay_ms = time.ms();
  for (const char* name :
       {"arenas.dirty_decay_ms", "arena.0.dirty_decay_ms", "arena.1.dirty_decay_ms"}) {
    mallctl(name, nullptr, nullptr, &decay_ms, sizeof decay_ms);  // fails for an unused arena
  }
}

void return_freed_memory() {
  constexpr const char* kOfAllArenas = "arena.4096.purge";
  if (mallctl != nullptr) mallctl(kOfAllArenas, nullptr, nullptr, nullptr, 0);
}

void keep_large_blocks() {
#ifdef __GLIBC__
  constexpr int kKeptBytes = 16 << 20;
  mallopt(M_MMAP_THRESHOLD, kKeptBytes / 2);
  mallopt(M_TRIM_THRESHOLD, kKeptBytes);
#endif
}

}  // namespace rkv::posix
