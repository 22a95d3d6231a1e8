#include "store/files/posix_folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "store/files/state_folder.h"

namespace rkv::storage {
namespace {

Status failure_at(const std::string& path, int error) {
  return Status::unavailable(path + ": " + std::strerror(error));
}

// Returns an errno, or 0.
int replace_end(int file, off_t offset, std::string_view bytes) {
  if (lseek(file, 0, SEEK_END) > offset && ftruncate(file, offset) != 0) return errno;
  const ssize_t written = pwrite(file, bytes.data(), bytes.size(), offset);
  if (written != std::ssize(bytes)) return written < 0 ? errno : ENOSPC;
  return fdatasync(file) == 0 ? 0 : errno;
}

}  // namespace

std::vector<env::Folder::File> PosixFolder::list() const {
  std::vector<File> files;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path_, error), end; !error && entry != end;
       entry.increment(error)) {
    struct stat facts = {};
    if (stat(entry->path().c_str(), &facts) != 0) continue;
    files.push_back({entry->path().filename(), static_cast<std::uint64_t>(facts.st_size),
                     static_cast<std::uint64_t>(facts.st_mtime)});
  }
  return files;
}

Result<std::string> PosixFolder::read(const std::string& name, std::uint64_t offset,
                                      std::size_t size) const {
  const std::string path = path_of(name);
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0 && errno == ENOENT) return std::string();
  if (file < 0) return failure_at(path, errno);
  std::string bytes(size, '\0');
  const ssize_t count = pread(file, bytes.data(), size, static_cast<off_t>(offset));
  const int error = errno;
  close(file);
  if (count < 0) return failure_at(path, error);
  bytes.resize(static_cast<std::size_t>(count));
  return bytes;
}

Status PosixFolder::write(const std::string& name, std::uint64_t offset, std::string_view bytes) {
  const bool creates = offset == 0;
  if (creates && mkdir(path_.c_str(), 0777) == 0) {
    if (Status synced = sync_folder(parent_); !synced.ok()) return synced;
  }
  const std::string path = path_of(name);
  const int file = ::open(path.c_str(), O_WRONLY | O_CLOEXEC | (creates ? O_CREAT : 0), 0600);
  if (file < 0) return failure_at(path, errno);
  const int error = replace_end(file, static_cast<off_t>(offset), bytes);
  close(file);
  if (error != 0) return failure_at(path, error);
  return creates ? sync_folder(path_) : Status();
}

void PosixFolder::remove(const std::string& name) { unlink(path_of(name).c_str()); }

Status PosixFolder::sync() {
  return ::access(path_.c_str(), F_OK) == 0 ? sync_folder(path_) : Status();
}

Status PosixFolder::rename(const std::string& from, const std::string& to) {
  const std::string path = path_of(from);
  return ::rename(path.c_str(), path_of(to).c_str()) == 0 ? sync() : failure_at(path, errno);
}

env::Folder::Space PosixFolder::space() const {
  std::error_code error;
  return {std::filesystem::space(parent_, error).capacity, room_on_disk_of(parent_)};
}

}  // namespace rkv::storage
