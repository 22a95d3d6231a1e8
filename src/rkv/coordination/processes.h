#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace rkv::cli {

// Orders processes by age, and tells a process from a later one with the same pid.
struct Birth {
  std::uint64_t ticks = 0;  // since the boot
  pid_t pid = 0;
  auto operator<=>(const Birth&) const = default;
};

// Of a child that is not reaped, or of the caller. `ticks` is 0 if /proc does not show it.
Birth birth_of(pid_t pid);

// Sends a signal to the caller's descendants that /proc shows, and returns their number, zombies
// included. Leaves out the process group `spared_group` (0: none), and each process that is older
// than `oldest`, with its descendants. It never hits a process that has reused a pid. It may miss
// one that is forked meanwhile. Before Linux 5.1 it reaches children only. No other thread may reap
// children.
std::size_t signal_descendants(int number, Birth oldest, pid_t spared_group = 0);

// Replaces the name and the command line that ps shows. This overwrites the strings of argv.
void rename_process(std::string_view name);

}  // namespace rkv::cli
