#include "os/posix/posix_disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/failpoint.h"
#include "os/posix/system.h"

namespace rkv::posix {
namespace {

constexpr std::chrono::milliseconds kFreeBytesAge{100};  // largest age of free_bytes()
constexpr std::chrono::seconds kRemovalLookInterval{1};
constexpr std::size_t kReadSize = std::size_t{64} << 10;  // bytes at a time

// Repeats a system call that a signal has interrupted.
template <typename Call>
auto uninterrupted(const Call& call) {
  while (true) {
    const auto result = call();
    if (result >= 0 || errno != EINTR) return result;
  }
}

// As renameat(), but fails with EEXIST if the new name exists. Some file systems take no flags for
// that: NFS, ZFS before 2.2, and many of FUSE. There a look is enough, because no other process
// changes the directory.
int rename_to_new_name(int directory, const char* from, const char* to) {
  if (::renameat2(directory, from, directory, to, RENAME_NOREPLACE) == 0) return 0;
  if (errno != EINVAL && errno != ENOSYS && errno != EOPNOTSUPP) return -1;
  struct stat about{};
  if (::fstatat(directory, to, &about, AT_SYMLINK_NOFOLLOW) == 0) errno = EEXIST;
  return errno == ENOENT ? ::renameat(directory, from, directory, to) : -1;
}

}  // namespace

Result<std::unique_ptr<PosixDisk>> PosixDisk::open(const Options& options) {
  const int directory = ::open(options.directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) {
    return Status::unavailable(options.directory + ": cannot be opened: " + std::strerror(errno));
  }
  return std::unique_ptr<PosixDisk>(new PosixDisk(options, directory));
}

PosixDisk::PosixDisk(const Options& options, int directory)
    : directory_path_(options.directory),
      directory_(directory),
      post_(options.post),
      synced_(options.synced),
      removed_(options.removed),
      alive_(std::make_shared<bool>(true)),
      thread_([this] { run(); }) {}

PosixDisk::~PosixDisk() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_one();
  thread_.join();
  if (aside_.valid()) aside_.wait();
  while (!open_files_.empty()) close_file(open_files_.begin()->first);
  ::close(directory_);
}

Status PosixDisk::failure(const std::string& what, const std::string& name, int error) const {
  return Status::internal(path(name) + ": cannot be " + what + ": " + std::strerror(error));
}

Status PosixDisk::sync_directory() const {
  if (RKV_FAILPOINT_FAILS(disk_before_directory_sync)) return failure("synced", ".", EIO);
  if (::fsync(directory_) != 0) {
    return Status::internal(directory_path_ + ": cannot be synced: " + std::strerror(errno));
  }
  RKV_FAILPOINT(disk_after_directory_sync);
  return {};
}

Status PosixDisk::sync_old_folder() const {
  const std::string name(kOldFolder);
  const int folder = ::openat(directory_, name.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return failure("opened", name, errno);
  const int error = ::fsync(folder) == 0 ? 0 : errno;
  ::close(folder);
  return error == 0 ? Status() : failure("synced", name, error);
}

// It reads no more than is asked for, because the next sectors may be being written.
Result<std::string> PosixDisk::read_part(const std::string& name, std::size_t offset,
                                         std::size_t size) const {
  const int file = ::openat(directory_, name.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return failure("opened", name, errno);
  ::posix_fadvise(file, 0, 0, POSIX_FADV_RANDOM);
  std::string bytes(size, '\0');
  std::size_t filled = 0;
  ssize_t count = 1;
  while (filled < size && count > 0) {
    count = uninterrupted([&] {
      return ::pread(file, &bytes[filled], size - filled, static_cast<off_t>(offset + filled));
    });
    if (count > 0) filled += static_cast<std::size_t>(count);
  }
  const int error = errno;
  ::close(file);
  if (count < 0) return failure("read", name, error);
  bytes.resize(filled);
  return bytes;
}

// ---- on the caller's thread -------------------------------------------------------------------

Result<std::vector<std::string>> PosixDisk::list() {
  const Status synced = sync_directory();
  if (!synced.ok()) return synced;
  std::vector<std::string> names;
  Status status = list_folder("", names);
  if (status.ok()) status = list_folder(kOldFolder, names);
  if (!status.ok()) return status;
  return names;
}

Status PosixDisk::list_folder(std::string_view folder, std::vector<std::string>& names) const {
  const std::string prefix(folder);
  DIR* const directory = ::opendir(path(prefix).c_str());
  if (directory == nullptr) {
    return errno == ENOENT && !folder.empty() ? Status() : failure("read", prefix + ".", errno);
  }
  errno = 0;
  while (const dirent* const entry = ::readdir(directory)) {
    struct stat about{};
    const bool is_file =
        ::fstatat(::dirfd(directory), entry->d_name, &about, 0) == 0 && S_ISREG(about.st_mode);
    if (is_file) names.push_back(prefix + entry->d_name);
    errno = 0;
  }
  const int error = errno;
  ::closedir(directory);
  return error == 0 ? Status() : failure("read", prefix + ".", error);
}

Result<env::Disk::Content> PosixDisk::read(const std::string& name) {
  const int file = ::openat(directory_, name.c_str(), O_RDWR | O_CLOEXEC);
  if (file < 0) return failure("opened", name, errno);
  held_.hold(name);
  Result<Content> content = read_open(file, name);
  ::close(file);
  return content;
}

// Keeps only one block of zeros in memory at a time, because most of a new file is zeros.
Result<env::Disk::Content> PosixDisk::read_open(int file, const std::string& name) const {
  if (!forget_cached(file)) return failure("synced", name, errno);
  Content content;
  struct stat about{};
  if (::fstat(file, &about) == 0) content.bytes.reserve(static_cast<std::size_t>(about.st_size));
  std::vector<char> block(kReadSize);
  while (true) {
    const ssize_t count = uninterrupted([&] { return ::read(file, block.data(), block.size()); });
    if (count < 0) return failure("read", name, errno);
    if (count == 0) return content;
    const std::string_view bytes(block.data(), static_cast<std::size_t>(count));
    const bool is_zero =
        bytes.front() == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0;
    if (!is_zero) {
      content.bytes.resize(content.size);  // adds the zeros that were skipped before
      content.bytes += bytes;
    }
    content.size += bytes.size();
  }
}

void PosixDisk::create(const std::string& name, std::size_t size, Done done) {
  submit({Job::Kind::kCreate, name, 0, size, {}, std::move(done)});
}

void PosixDisk::write(const std::string& name, std::size_t offset, std::string bytes, Done done) {
  submit({Job::Kind::kWrite, name, offset, 0, std::move(bytes), std::move(done)});
}

void PosixDisk::rename(const std::string& name, const std::string& new_name, Done done) {
  submit({Job::Kind::kRename, name, 0, 0, new_name, std::move(done)});
}

void PosixDisk::remove(const std::string& name, Done done) {
  submit({Job::Kind::kRemove, name, 0, 0, {}, [this, done = std::move(done)](const Status& status) {
            free_bytes_read_.reset();
            done(status);
          }});
}

void PosixDisk::examine(std::function<void()> read, Done done) {
  submit({Job::Kind::kExamine, {}, 0, 0, {}, std::move(done), std::move(read)});
}

void PosixDisk::read_aside(std::function<void()> read, Done done) {
  aside_ = std::async(std::launch::async,
                      [this, read = std::move(read), done = std::move(done)]() mutable {
                        read();
                        finish(std::move(done), {});
                      });
}

std::uint64_t PosixDisk::free_bytes() {
  const auto now = std::chrono::steady_clock::now();
  if (free_bytes_read_ && now - *free_bytes_read_ < kFreeBytesAge) return free_bytes_;
  free_bytes_read_ = now;
  struct statvfs about{};
  if (::fstatvfs(directory_, &about) == 0) {
    free_bytes_ = static_cast<std::uint64_t>(about.f_bavail) * about.f_frsize;
  }
  return free_bytes_;
}

void PosixDisk::submit(Job job) {
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(std::move(job));
  }
  changed_.notify_one();
}

// ---- on the disk's thread ---------------------------------------------------------------------

// Only a write to an open file does not need the names of the files.
void PosixDisk::run() {
  while (std::optional<std::vector<Job>> jobs = take_jobs()) {
    const bool needs_names = !jobs->empty() && (jobs->front().kind != Job::Kind::kWrite ||
                                                !open_files_.contains(jobs->front().name));
    if (needs_names || std::chrono::steady_clock::now() >= next_look_) put_files_back();
    if (!jobs->empty()) work_at(std::move(*jobs));
    if (creation_) create_piece();
  }
  put_files_back();
}

void PosixDisk::put_files_back() {
  next_look_ = std::chrono::steady_clock::now() + kRemovalLookInterval;
  if (!removed_ || !failed_.ok()) return;
  for (const auto& [name, is_back] : held_.put_back()) {
    if (is_back) close_file(name);
    removed_(name, is_back);
  }
}

// Takes the next work: one job, or several writes to one file. There is no job if a file is being
// created and none may overtake the creation, or if it is time to look for removed files. Returns
// nothing when the disk stops.
std::optional<std::vector<PosixDisk::Job>> PosixDisk::take_jobs() {
  std::vector<Job> taken;
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, next_look_, [this] { return stop_ || creation_ || !jobs_.empty(); });
  if (stop_ && !creation_ && jobs_.empty()) return std::nullopt;
  if (jobs_.empty()) return taken;
  const Job& first = jobs_.front();
  const bool is_for_later = first.kind == Job::Kind::kCreate || first.kind == Job::Kind::kExamine;
  if (creation_ && (is_for_later || first.name == creation_->name)) {
    return taken;
  }
  do {
    taken.push_back(std::move(jobs_.front()));
    jobs_.pop_front();
  } while (!jobs_.empty() && taken.front().kind == Job::Kind::kWrite &&
           jobs_.front().kind == Job::Kind::kWrite && jobs_.front().name == taken.front().name);
  return taken;
}

void PosixDisk::work_at(std::vector<Job> jobs) {
  const Job& first = jobs.front();
  if (failed_.ok()) {
    switch (first.kind) {
      case Job::Kind::kWrite:
        failed_ = write_all(jobs);
        break;
      case Job::Kind::kRename:
        failed_ = rename_file(first.name, first.bytes);
        break;
      case Job::Kind::kRemove:
        failed_ = remove_file(first.name);
        break;
      case Job::Kind::kExamine:
        first.read();
        break;
      case Job::Kind::kCreate:
        failed_ = begin_file(first.name);
        if (!failed_.ok()) break;
        creation_ = std::move(jobs.front());
        return;
    }
  }
  for (Job& job : jobs) finish(std::move(job.done), failed_);
}

void PosixDisk::create_piece() {
  if (failed_.ok()) failed_ = fill_piece(*creation_);
  if (failed_.ok() && creation_->position < creation_->size) return;
  finish(std::move(creation_->done), failed_);
  creation_.reset();
}

void PosixDisk::finish(Done done, const Status& status) {
  post_([alive = std::weak_ptr<bool>(alive_), done = std::move(done), status] {
    if (!alive.expired()) done(status);
  });
}

// Opens an existing file, and keeps the last few open. The result is valid until the next call.
Result<PosixDisk::OpenFile*> PosixDisk::open_file(const std::string& name) {
  const auto found = open_files_.find(name);
  if (found != open_files_.end()) return &found->second;
  while (open_files_.size() >= kOpenFilesMax) close_file(open_files_.begin()->first);
  held_.replace_unneeded(name);
  const int descriptor = ::openat(directory_, name.c_str(), O_RDWR | O_CLOEXEC);
  if (descriptor < 0) return failure("opened", name, errno);
  OpenFile& file = open_files_[name];
  file.buffered = descriptor;
  // Only here: after a look at its times, the next sync would write the inode too.
  struct stat about{};
  if (::fstat(descriptor, &about) != 0) return failure("looked at", name, errno);
  file.size = static_cast<std::size_t>(about.st_size);
  return &file;
}

void PosixDisk::close_file(const std::string& name) {
  const auto found = open_files_.find(name);
  if (found == open_files_.end()) return;
  ::close(found->second.buffered);
  if (found->second.direct >= 0) ::close(found->second.direct);
  open_files_.erase(found);
}

Status PosixDisk::write_at(int file, const std::string& name, std::string_view bytes,
                           std::size_t offset) {
  while (!bytes.empty()) {
    const ssize_t written = uninterrupted(
        [&] { return ::pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(offset)); });
    if (written < 0) return failure("written", name, errno);
    if (written == 0) return failure("written", name, ENOSPC);
    bytes.remove_prefix(static_cast<std::size_t>(written));
    offset += static_cast<std::size_t>(written);
  }
  return {};
}

// Returns how many bytes it has written. The caller writes the rest through the page cache.
Result<std::size_t> PosixDisk::write_directly(OpenFile& file, const Job& job) {
  const std::size_t size = job.bytes.size();
  const bool is_aligned = size % kSectorSize == 0 && job.position % kSectorSize == 0;
  if (direct_buffer_ == nullptr || size > kDirectSizeMax || !is_aligned) return std::size_t{0};
  if (file.direct < 0) {
    file.direct = ::openat(directory_, job.name.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC);
  }
  if (file.direct >= 0) {
    char* const bytes = direct_buffer_->bytes.data();
    job.bytes.copy(bytes, size);
    const ssize_t written = uninterrupted(
        [&] { return ::pwrite(file.direct, bytes, size, static_cast<off_t>(job.position)); });
    if (written >= 0) return static_cast<std::size_t>(written);
    if (errno != EINVAL) return failure("written", job.name, errno);
  }
  if (errno == EINVAL) direct_buffer_.reset();
  return std::size_t{0};
}

// A file never grows here: a write beyond its end would not be durable until its new size is
// synced.
Status PosixDisk::write_all(const std::vector<Job>& jobs) {
  const std::string& name = jobs.front().name;
  const Result<OpenFile*> opened = open_file(name);
  if (!opened.ok()) return opened.status();
  OpenFile& file = *opened.value();
  const auto begun = std::chrono::steady_clock::now();
  if (RKV_FAILPOINT_FAILS(disk_before_write)) return failure("written", name, EIO);
  for (const Job& job : jobs) {
    RKV_CHECK(job.position + job.bytes.size() <= file.size,
              "a write is within the size of its file");
    const Result<std::size_t> written = write_directly(file, job);
    if (!written.ok()) return written.status();
    const std::string_view rest = std::string_view(job.bytes).substr(written.value());
    const Status status = write_at(file.buffered, name, rest, job.position + written.value());
    if (!status.ok()) return status;
    RKV_FAILPOINT(disk_after_write);
  }
  if (RKV_FAILPOINT_FAILS(disk_before_sync)) return failure("synced", name, EIO);
  if (::fdatasync(file.buffered) != 0) return failure("synced", name, errno);
  if (synced_)
    synced_({std::chrono::nanoseconds(std::chrono::steady_clock::now() - begun).count()});
  RKV_FAILPOINT(disk_after_sync);
  return {};
}

Status PosixDisk::begin_file(const std::string& name) {
  if (RKV_FAILPOINT_FAILS(disk_before_create)) return failure("made", name, ENOSPC);
  const int file = ::openat(directory_, name.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
  if (file < 0) return failure("made", name, errno);
  ::close(file);
  held_.hold(name);
  RKV_FAILPOINT(disk_after_create);
  return {};
}

// Writes zeros instead of only reserving space. The first write into reserved space would change
// the file's block map, and its sync would take half as long again.
Status PosixDisk::fill_piece(Job& job) {
  const Result<OpenFile*> opened = open_file(job.name);
  if (!opened.ok()) return opened.status();
  OpenFile& file = *opened.value();
  if (RKV_FAILPOINT_FAILS(disk_before_fill)) return failure("written", job.name, ENOSPC);
  const std::string zeros(std::min(kCreatePieceSize, job.size - job.position), '\0');
  const Status status = write_at(file.buffered, job.name, zeros, job.position);
  if (!status.ok()) return status;
  job.position += zeros.size();
  file.size = job.position;
  const bool is_whole = job.position == job.size;
  if (RKV_FAILPOINT_FAILS(disk_before_fill_sync)) return failure("synced", job.name, EIO);
  if ((is_whole ? ::fsync(file.buffered) : ::fdatasync(file.buffered)) != 0) {
    return failure("synced", job.name, errno);
  }
  RKV_FAILPOINT(disk_after_fill_sync);
  return is_whole ? sync_directory() : Status();
}

Status PosixDisk::rename_file(const std::string& name, const std::string& new_name) {
  close_file(name);
  if (RKV_FAILPOINT_FAILS(disk_before_rename)) return failure("renamed", name, EIO);
  const bool enters_folder = new_name.starts_with(kOldFolder);
  const std::string folder(kOldFolder);
  if (enters_folder && ::mkdirat(directory_, folder.c_str(), 0755) == 0) {
    if (Status synced = sync_directory(); !synced.ok()) return synced;
  }
  held_.replace_unneeded(name);
  if (rename_to_new_name(directory_, name.c_str(), new_name.c_str()) != 0) {
    return failure("renamed", name, errno);
  }
  held_.release(name);
  held_.hold(new_name);
  RKV_FAILPOINT(disk_after_rename);
  if (enters_folder || name.starts_with(kOldFolder)) {
    if (Status synced = sync_old_folder(); !synced.ok()) return synced;
  }
  return sync_directory();
}

Status PosixDisk::remove_file(const std::string& name) {
  close_file(name);
  if (RKV_FAILPOINT_FAILS(disk_before_remove)) return failure("removed", name, EIO);
  held_.release(name);
  if (::unlinkat(directory_, name.c_str(), 0) != 0) {
    return errno == ENOENT && name.starts_with(kOldFolder) ? Status()
                                                           : failure("removed", name, errno);
  }
  RKV_FAILPOINT(disk_after_remove);
  return name.starts_with(kOldFolder) ? sync_old_folder() : sync_directory();
}

}  // namespace rkv::posix
