#include "os/net/files.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>

namespace rkv::net {

Result<std::string> read_file(const std::string& path, std::size_t size_max) {
  std::FILE* const file = std::fopen(path.c_str(), "re");
  if (file == nullptr) return Status::invalid(path + ": " + std::strerror(errno));
  std::string bytes;
  std::array<char, 4096> block{};
  while (std::feof(file) == 0 && std::ferror(file) == 0 && bytes.size() <= size_max) {
    const std::size_t size = std::fread(block.data(), 1, block.size(), file);
    bytes.append(block.data(), size);
  }
  const int error = std::ferror(file) != 0 ? errno : 0;
  static_cast<void>(std::fclose(file));
  if (error != 0) return Status::invalid(path + ": " + std::strerror(error));
  if (bytes.size() <= size_max) return bytes;
  return Status(StatusCode::kOverLimit,
                path + ": larger than " + std::to_string(size_max) + " bytes");
}

std::string stamp_of_files(const std::vector<std::string>& paths) {
  std::string stamp;
  for (const std::string& path : paths) {
    struct stat facts = {};
    if (stat(path.c_str(), &facts) == 0 && !S_ISREG(facts.st_mode)) return {};
    stamp += fmt::format("{} {} {} {}.{}\n", facts.st_dev, facts.st_ino, facts.st_size,
                         facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec);
  }
  return stamp;
}

Result<std::vector<ReplicaAddress>> read_replicas_file(const std::string& path, bool* is_bare) {
  constexpr std::size_t kFileSizeMax = 1 << 20;
  const Result<std::string> bytes = read_file(path, kFileSizeMax);
  return bytes.ok() ? parse_replicas(bytes.value(), path, is_bare) : bytes.status();
}

}  // namespace rkv::net
