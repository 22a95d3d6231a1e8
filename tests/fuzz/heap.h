#pragma once

#include <malloc.h>

#include <cstddef>
#include <cstdint>

#include "base/check.h"

// Measures the heap of a program with one thread. Each allocator counts only its own blocks, so
// these functions ask the allocator that the program is linked with.

// These are null in a program without a sanitizer's allocator, and without jemalloc.
extern "C" __attribute__((weak)) std::size_t __sanitizer_get_current_allocated_bytes();
extern "C" __attribute__((weak)) int mallctl(const char* name, void* value, std::size_t* size,
                                             void* new_value, std::size_t new_size);

namespace rkv::fuzz {

// Whether heap_in_use() is exact. The count of glibc includes freed blocks that it keeps for later.
inline bool is_heap_count_exact() {
  return &__sanitizer_get_current_allocated_bytes != nullptr || &mallctl != nullptr;
}

// Reads a counter of jemalloc(3).
inline std::uint64_t jemalloc_counter(const char* name) {
  std::uint64_t value = 0;
  std::size_t size = sizeof value;
  RKV_CHECK(mallctl(name, &value, &size, nullptr, 0) == 0, "jemalloc keeps statistics");
  return value;
}

// The bytes of heap in use.
inline std::size_t heap_in_use() {
  if (&__sanitizer_get_current_allocated_bytes != nullptr) {
    return __sanitizer_get_current_allocated_bytes();
  }
  if (&mallctl != nullptr) {
    return jemalloc_counter("thread.allocated") - jemalloc_counter("thread.deallocated");
  }
  const struct mallinfo2 info = mallinfo2();
  return info.uordblks + info.hblkhd;
}

}  // namespace rkv::fuzz
