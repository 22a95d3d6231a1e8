#include "formats/input/input_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "base/bytes.h"

namespace rkv::input {

Status system_failure(const std::string& name, int error) {
  return Status::internal(fmt::format("{}: {}", printable(name, 300), std::strerror(error)));
}

InputFile::InputFile(int descriptor, std::string name, bool owned)
    : descriptor_(descriptor), name_(std::move(name)), owned_(owned) {}

InputFile::~InputFile() {
  if (owned_) close(descriptor_);
}

Result<std::unique_ptr<InputFile>> InputFile::open(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY);
  if (descriptor < 0) return system_failure(path, errno);
  std::unique_ptr<InputFile> file(new InputFile(descriptor, path, true));
  struct stat info{};
  if (fstat(descriptor, &info) != 0) return system_failure(path, errno);
  if (S_ISDIR(info.st_mode)) return system_failure(path, EISDIR);
  return file;
}

std::unique_ptr<InputFile> InputFile::standard_input() {
  return std::unique_ptr<InputFile>(new InputFile(STDIN_FILENO, "standard input", false));
}

Result<std::size_t> InputFile::read(char* buffer, std::size_t size) {
  while (true) {
    const ssize_t count = ::read(descriptor_, buffer, size);
    if (count >= 0) return static_cast<std::size_t>(count);
    if (errno != EINTR) return system_failure(name_, errno);
  }
}

bool InputFile::ready() const {
  pollfd wanted{descriptor_, POLLIN, 0};
  return poll(&wanted, 1, 0) > 0;
}

std::uint64_t InputFile::size() const {
  struct stat info{};
  if (fstat(descriptor_, &info) != 0 || !S_ISREG(info.st_mode)) return 0;
  const off_t position = lseek(descriptor_, 0, SEEK_CUR);
  if (position < 0 || position >= info.st_size) return 0;
  return static_cast<std::uint64_t>(info.st_size - position);
}

Result<FileStamp> InputFile::stamp() const {
  struct stat info{};
  if (fstat(descriptor_, &info) != 0) return system_failure(name_, errno);
  return FileStamp{static_cast<std::uint64_t>(info.st_ino),
                   static_cast<std::uint64_t>(info.st_size),
                   static_cast<std::uint64_t>(info.st_mtim.tv_sec) * 1'000'000'000 +
                       static_cast<std::uint64_t>(info.st_mtim.tv_nsec)};
}

Status InputFile::rewind() {
  return lseek(descriptor_, 0, SEEK_SET) == 0 ? Status() : system_failure(name_, errno);
}

bool InputFile::is_regular() const {
  struct stat info{};
  return fstat(descriptor_, &info) == 0 && S_ISREG(info.st_mode);
}

Result<std::unique_ptr<InputFile>> InputFile::spool(std::string_view beginning, Input& rest,
                                                    const std::string& folder) {
  constexpr std::size_t kCopiedAtOnce = std::size_t{256} << 10;
  const auto failure = [&folder] {
    const char* const reason = std::strerror(errno);
    return Status::unavailable(
        fmt::format("cannot copy it to {}: {}", printable(folder, 300), reason));
  };
  std::string path = folder + "/.rkv-XXXXXX";
  const int descriptor = mkostemp(path.data(), O_CLOEXEC);
  if (descriptor < 0) return failure();
  unlink(path.c_str());
  std::unique_ptr<InputFile> copy(new InputFile(descriptor, rest.name(), true));
  std::string buffer(kCopiedAtOnce, '\0');
  std::string_view unwritten = beginning;
  for (off_t size = 0;;) {
    if (unwritten.empty()) {
      const Result<std::size_t> count = rest.read(buffer.data(), buffer.size());
      if (!count.ok()) return count.status();
      if (count.value() == 0) return copy;
      unwritten = {buffer.data(), count.value()};
    }
    const ssize_t written = pwrite(descriptor, unwritten.data(), unwritten.size(), size);
    if (written < 0) return failure();
    unwritten.remove_prefix(static_cast<std::size_t>(written));
    size += written;
  }
}

}  // namespace rkv::input
