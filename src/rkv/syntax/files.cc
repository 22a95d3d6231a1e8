#include "rkv/syntax/files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "base/bytes.h"

namespace rkv::cli {
namespace {

constexpr std::size_t kChunk = 64 * 1024;

}  // namespace

Status line_too_long(std::size_t line_max) {
  return {StatusCode::kOverLimit,
          fmt::format("a line has more than {} bytes, which is the limit", line_max)};
}

Result<std::optional<std::string>> LineReader::next() {
  while (true) {
    const std::size_t end = std::min(buffer_.find('\n', searched_), buffer_.size());
    const bool has_newline = end < buffer_.size();
    const std::string_view line = std::string_view(buffer_).substr(begin_, end - begin_);
    const bool is_skipped = is_skipping_;
    const bool is_whole = has_newline || (ended_ && !line.empty());
    searched_ = has_newline ? end + 1 : end;
    if (is_skipped || is_whole || line.size() > line_max_) {
      begin_ = searched_;
      is_skipping_ = !has_newline;
      if (!is_skipped && line.size() > line_max_) return line_too_long(line_max_);
      if (!is_skipped) return std::optional<std::string>(line);
      if (has_newline) continue;
    }
    if (ended_) return std::optional<std::string>();
    if (Status status = read_more(); !status.ok()) return status;
  }
}

Status LineReader::read_more() {
  buffer_.erase(0, std::exchange(begin_, 0));
  searched_ = buffer_.size();
  buffer_.resize(searched_ + kChunk);
  const Result<std::size_t> count = input_.read(buffer_.data() + searched_, kChunk);
  buffer_.resize(searched_ + (count.ok() ? count.value() : 0));
  ended_ = count.ok() && count.value() == 0;
  return count.status();
}

Result<std::string> read_all(Input& input, std::size_t size_max) {
  std::string content;
  while (true) {
    const std::size_t old_size = content.size();
    const std::size_t chunk = std::min(kChunk, size_max + 1 - old_size);
    content.resize(old_size + chunk);
    const Result<std::size_t> count = input.read(content.data() + old_size, chunk);
    if (!count.ok()) return count.status();
    content.resize(old_size + count.value());
    if (content.size() > size_max) {
      return Status(StatusCode::kOverLimit,
                    fmt::format("{} has more than {} bytes, which is the limit",
                                printable(input.name(), 300), size_max));
    }
    if (count.value() == 0) return content;
  }
}

Result<std::string> read_file(const std::string& path, std::size_t size_max) {
  const Result<std::unique_ptr<InputFile>> file = InputFile::open(path);
  if (!file.ok()) return file.status();
  return read_all(*file.value(), size_max);
}

Status replace_file(const std::string& path, std::string_view content, unsigned mode) {
  // A name is taken while another program writes, or if one was killed just then.
  constexpr int kNamesMax = 1000;
  std::string fresh;
  int descriptor = -1;
  for (int number = 0; number < kNamesMax; ++number) {
    fresh = number == 0 ? path + ".new" : fmt::format("{}.new{}", path, number);
    descriptor = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (descriptor >= 0 || errno != EEXIST) break;
  }
  if (descriptor < 0) return system_failure(fresh, errno);
  const ssize_t count = ::write(descriptor, content.data(), content.size());
  int error = count < 0 ? errno : 0;
  if (error == 0 && count != static_cast<ssize_t>(content.size())) error = ENOSPC;
  close(descriptor);
  if (error == 0 && rename(fresh.c_str(), path.c_str()) != 0) error = errno;
  if (error == 0) return Status();
  unlink(fresh.c_str());
  return system_failure(path, error);
}

Status check_plot_file(const std::string& name) {
  const std::filesystem::path path(name);
  std::error_code error;
  if (name.empty() || std::filesystem::is_directory(path, error)) {
    return Status::invalid("--plot needs the name of a file");
  }
  const std::filesystem::path folder = path.has_parent_path() ? path.parent_path() : ".";
  if (::access(folder.c_str(), W_OK) == 0) return Status();
  return Status::invalid(
      fmt::format("--plot: cannot write into {}", printable(folder.string(), 300)));
}

}  // namespace rkv::cli
