#pragma once

#include <cstdint>
#include <string>

#include "base/log.h"

namespace rkv::posix {

// The bytes of memory that this process may use: the least of the machine's memory, the limits of
// its cgroup and of those above it, and its limits of data and of address space.
std::uint64_t memory_allowed();
// The least limit of those cgroups; UINT64_MAX: none. Only tests have a `root` before /proc and
// /sys.
std::uint64_t memory_of_cgroup(const std::string& root);

// Logs the value of --memory-mb at a start. The process may take it this many `times`. If that is
// more than memory_allowed(), the line is a warning.
void log_memory(Logger& logger, std::uint64_t option_bytes, unsigned times);
// The bytes of memory that this process occupies; 0 if the system does not tell.
std::uint64_t memory_resident();

}  // namespace rkv::posix
