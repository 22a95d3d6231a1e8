#include "posix/memory_allowed.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>

namespace rkv::posix {
namespace {

// A file without a limit says "max", or is missing. In a container the lower folders may be.
std::uint64_t least_along(const std::string& root, std::filesystem::path group, const char* name) {
  std::uint64_t least = UINT64_MAX;
  for (;; group = group.parent_path()) {
    std::uint64_t bytes = 0;
    if (std::ifstream(root + (group / name).string()) >> bytes) least = std::min(least, bytes);
    if (!group.has_relative_path()) return least;
  }
}

// A line is "0::PATH" for version 2, and "N:memory:PATH" for version 1.
std::uint64_t memory_of_cgroup() {
  std::uint64_t least = UINT64_MAX;
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const std::size_t path_at = line.find(":/");
    if (path_at == std::string::npos) continue;
    const std::string group = line.substr(path_at + 1);
    if (line.starts_with("0::")) {
      least = std::min(least, least_along("/sys/fs/cgroup", group, "memory.max"));
    } else if (line.substr(0, path_at).ends_with(":memory")) {
      least = std::min(least, least_along("/sys/fs/cgroup/memory", group, "memory.limit_in_bytes"));
    }
  }
  return least;
}

}  // namespace

std::uint64_t memory_allowed() {
  std::uint64_t least = static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES)) *
                        static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  for (const auto resource : {RLIMIT_DATA, RLIMIT_AS}) {
    rlimit limit{};
    if (getrlimit(resource, &limit) == 0) least = std::min<std::uint64_t>(least, limit.rlim_cur);
  }
  return std::min(least, memory_of_cgroup());
}

std::uint64_t memory_resident() {
  std::uint64_t pages = 0;
  std::uint64_t resident = 0;
  std::ifstream("/proc/self/statm") >> pages >> resident;
  return resident * static_cast<std::uint64_t>(getpagesize());
}

}  // namespace rkv::posix
