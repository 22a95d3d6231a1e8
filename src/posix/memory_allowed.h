#pragma once

#include <cstdint>

namespace rkv::posix {

// The bytes of memory that this process may use: the least of the machine's memory, the limits of
// its cgroup and of those above it, and its limits of data and of address space.
std::uint64_t memory_allowed();
// The bytes of memory that this process occupies; 0 if the system does not tell.
std::uint64_t memory_resident();

}  // namespace rkv::posix
