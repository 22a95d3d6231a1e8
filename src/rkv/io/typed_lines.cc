#include "rkv/io/typed_lines.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/bytes.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {
namespace {

// Twice the size that this class writes, because another program may have written the file.
constexpr std::size_t kFileSizeMax =
    4 * TypedLinesFile::kLinesMax * (TypedLinesFile::kLineSizeMax + 1);
constexpr mode_t kFileMode = S_IRUSR | S_IWUSR;

// Writes everything in one call, so that the lines of two shells do not mix.
Status write_file(const std::string& path, int flags, std::string_view bytes) {
  const int descriptor = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, kFileMode);
  if (descriptor < 0) return system_failure(path, errno);
  const ssize_t count = write(descriptor, bytes.data(), bytes.size());
  const int error = count < 0 ? errno : ENOSPC;
  close(descriptor);
  return count == static_cast<ssize_t>(bytes.size()) ? Status() : system_failure(path, error);
}

Status make_directory(const std::filesystem::path& path) {
  std::error_code error;
  if (path.empty() || std::filesystem::is_directory(path, error)) return Status();
  if (Status status = make_directory(path.parent_path()); !status.ok()) return status;
  if (mkdir(path.c_str(), S_IRWXU) == 0 || errno == EEXIST) return Status();
  return system_failure(path.string(), errno);
}

Result<std::vector<std::string>> read_lines(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return std::vector<std::string>();
  const Result<std::string> text = read_file(path, kFileSizeMax);
  if (!text.ok()) return text.status();
  std::vector<std::string> lines;
  std::string_view rest = text.value();
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    if (TypedLinesFile::keeps(rest.substr(0, end))) lines.emplace_back(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return lines;
}

}  // namespace

std::string TypedLinesFile::default_path() {
  // By the XDG rules a path that is not absolute is ignored.
  const char* const state = std::getenv("XDG_STATE_HOME");
  if (state != nullptr && *state == '/') return fmt::format("{}/rkv/history", state);
  const char* const home = std::getenv("HOME");
  if (home != nullptr && *home == '/') return fmt::format("{}/.local/state/rkv/history", home);
  return {};
}

TypedLinesFile::TypedLinesFile(std::string path) : path_(std::move(path)) {}

bool TypedLinesFile::keeps(std::string_view line) {
  return !line.empty() && line.front() != ' ' && line.size() <= kLineSizeMax;
}

Result<std::vector<std::string>> TypedLinesFile::load() {
  Result<std::vector<std::string>> read = read_lines(path_);
  if (!read.ok()) return read;
  std::vector<std::string>& lines = read.value();
  if (lines.size() > kLinesMax) {
    lines.erase(lines.begin(), lines.end() - static_cast<std::ptrdiff_t>(kLinesMax));
    std::string text;
    for (const std::string& line : lines) text += line + "\n";
    // Written under another name first, so that a full disk does not destroy the old lines.
    const std::string fresh = fmt::format("{}.{}", path_, getpid());
    Status status = write_file(fresh, O_TRUNC, text);
    const bool is_renamed = status.ok() && rename(fresh.c_str(), path_.c_str()) == 0;
    if (status.ok() && !is_renamed) status = system_failure(path_, errno);
    if (!status.ok()) {
      unlink(fresh.c_str());
      return status;
    }
  }
  lines_ = lines.size();
  return read;
}

Status TypedLinesFile::add(std::string_view line) {
  if (!keeps(line)) return Status();
  const std::string directory = std::filesystem::path(path_).parent_path().string();
  if (Status status = make_directory(directory); !status.ok()) return status;
  if (Status status = write_file(path_, O_APPEND, std::string(line) + "\n"); !status.ok()) {
    return status;
  }
  ++lines_;
  return lines_ < 2 * kLinesMax ? Status() : load().status();
}

}  // namespace rkv::cli
