#include "os/posix/memory_allowed.h"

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

// Version 1 also tells the limits of groups above this one that a container cannot see.
std::uint64_t inherited_limit(const std::string& folder) {
  std::ifstream numbers(folder + "/memory.stat");
  std::string name;
  for (std::uint64_t bytes = 0; numbers >> name >> bytes;) {
    if (name == "hierarchical_memory_limit") return bytes;
  }
  return UINT64_MAX;
}

}  // namespace

// A line is "0::PATH" for version 2, and "N:CONTROLLER,...:PATH" for version 1.
std::uint64_t memory_of_cgroup(const std::string& root) {
  std::uint64_t least = UINT64_MAX;
  const std::string mounts = root + "/sys/fs/cgroup/";
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const std::size_t path_at = line.find(":/");
    if (path_at == std::string::npos) continue;
    const std::string group = line.substr(path_at + 1);
    const std::size_t controllers_at = line.find(':') + 1;
    const std::string controllers = line.substr(controllers_at, path_at - controllers_at);
    const std::string mount = mounts + controllers;
    if (controllers.empty()) {
      least = std::min({least, least_along(mount, group, "memory.max"),
                        least_along(mount, group, "memory.high")});
    } else if (controllers.contains("memory")) {
      least = std::min({least, least_along(mount, group, "memory.limit_in_bytes"),
                        inherited_limit(mount + group), inherited_limit(mount)});
    }
  }
  return least;
}

std::uint64_t memory_allowed() {
  std::uint64_t least = static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES)) *
                        static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  for (const auto resource : {RLIMIT_DATA, RLIMIT_AS}) {
    rlimit limit{};
    if (getrlimit(resource, &limit) == 0) least = std::min<std::uint64_t>(least, limit.rlim_cur);
  }
  return std::min(least, memory_of_cgroup(""));
}

void log_memory(Logger& logger, std::uint64_t option_bytes, unsigned times) {
  const std::uint64_t option_mib = option_bytes >> 20U;
  const std::uint64_t allowed_mib = memory_allowed() >> 20U;
  const std::string line = fmt::format("--memory-mb is {}; cgroup, ulimit and machine allow {} MiB",
                                       option_mib, allowed_mib);
  if (option_mib * times <= allowed_mib) return logger.info("{}", line);
  logger.warning("{}, but this process may take {} MiB, and then be killed", line,
                 option_mib * times);
}

std::uint64_t memory_resident() {
  std::uint64_t pages = 0;
  std::uint64_t resident = 0;
  std::ifstream("/proc/self/statm") >> pages >> resident;
  return resident * static_cast<std::uint64_t>(getpagesize());
}

}  // namespace rkv::posix
