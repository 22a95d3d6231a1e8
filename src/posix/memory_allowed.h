#pragma once

#include <cstdint>

namespace rkv::posix {

// The bytes of memory that this process may use: the least of the machine's memory, the limits of
// its cgroup and of those above it, and its limits of data and of address space.
std::uint64_t memory_allowed();

}  // namespace rkv::posix
