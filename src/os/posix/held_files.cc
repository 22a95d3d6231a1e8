#include "os/posix/held_files.h"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

namespace rkv::posix {
namespace {

constexpr const char* kCopyName = "put-back";                 // of a file while it is written again
constexpr std::size_t kCopiedAtOnce = std::size_t{16} << 20;  // bytes

}  // namespace

HeldFiles::~HeldFiles() {
  while (!descriptors_.empty()) release(std::string(descriptors_.begin()->first));
}

void HeldFiles::hold(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (name.contains('/')) {
    struct stat about{};
    if (::fstatat(folder_, name.c_str(), &about, 0) == 0) unneeded_sizes_[name] = about.st_size;
  } else if (!descriptors_.contains(name)) {
    const bool has_room = descriptors_.size() < kOpenMax;
    descriptors_[name] = has_room ? ::openat(folder_, name.c_str(), O_RDONLY | O_CLOEXEC) : -1;
  }
}

void HeldFiles::release(const std::string& name) {
  const std::lock_guard lock(mutex_);
  unneeded_sizes_.erase(name);
  const auto held = descriptors_.extract(name);
  if (held && held.mapped() >= 0) ::close(held.mapped());
}

// It does not look at the file's times: after that, the next sync would write the inode too.
bool HeldFiles::is_gone(const std::string& name) const {
  return ::faccessat(folder_, name.c_str(), F_OK, 0) != 0 && errno == ENOENT;
}

// The last name comes first. After a crash, a start then sees that earlier files are missing.
std::map<std::string, bool> HeldFiles::put_back() {
  const std::lock_guard lock(mutex_);
  std::map<std::string, bool> removed;
  bool has_worked = true;
  for (auto each = descriptors_.end(); each != descriptors_.begin();) {
    auto& [name, descriptor] = *--each;
    if (!is_gone(name)) continue;
    has_worked = has_worked && make_folder() && write_again(name, descriptor);
    removed[name] = has_worked;
  }
  return removed;
}

bool HeldFiles::make_folder() const {
  if (::mkdir(path_.c_str(), 0755) != 0) return errno == EEXIST;
  const int made = ::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (made < 0) return false;
  const int parent = ::openat(made, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool is_made = parent >= 0 && ::fsync(parent) == 0 && ::dup3(made, folder_, O_CLOEXEC) >= 0;
  if (parent >= 0) ::close(parent);
  ::close(made);
  return is_made;
}

bool HeldFiles::write_again(const std::string& name, int& descriptor) const {
  int copy = ::openat(folder_, kCopyName, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (copy < 0) return false;
  off_t offset = 0;
  ssize_t count = 1;
  while (count > 0) count = ::sendfile(copy, descriptor, &offset, kCopiedAtOnce);
  const bool is_back = count == 0 && ::fsync(copy) == 0 &&
                       ::renameat(folder_, kCopyName, folder_, name.c_str()) == 0 &&
                       ::fsync(folder_) == 0;
  if (is_back) {
    std::swap(copy, descriptor);
  } else {
    ::unlinkat(folder_, kCopyName, 0);
    ::unlinkat(folder_, name.c_str(), 0);
  }
  ::close(copy);
  return is_back;
}

// After a failure the file stays missing, and its next use says so.
void HeldFiles::replace_unneeded(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto size = unneeded_sizes_.find(name);
  if (size == unneeded_sizes_.end() || !is_gone(name)) return;
  ::mkdirat(folder_, name.substr(0, name.find('/')).c_str(), 0755);
  const int file = ::openat(folder_, name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
  if (file < 0) return;
  if (::posix_fallocate(file, 0, size->second) != 0 || ::fsync(file) != 0)
    ::unlinkat(folder_, name.c_str(), 0);
  ::close(file);
}

}  // namespace rkv::posix
