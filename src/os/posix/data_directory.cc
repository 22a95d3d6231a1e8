#include "os/posix/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "os/posix/system.h"

namespace rkv::posix {
namespace {

constexpr std::uint64_t kRoomForStartMin = std::uint64_t{4} << 20;   // bytes
constexpr std::uint64_t kRoomForStartMax = std::uint64_t{24} << 20;  // bytes
constexpr const char* kLockName = "lock";
constexpr const char* kStoreName = "store";
constexpr const char* kNextStoreName = "store.next";
constexpr const char* kDecidedName = "restore.decided";
// This file exists while a replica is being created: no other replica has relied on the directory
// yet. It is empty unless the replica is restored.
constexpr const char* kUnfinishedName = "unfinished";
// This empty file shows that a directory without a store has lost it.
constexpr const char* kStartedName = "started";

Status directory_failure(const std::string& path, const std::string& what) {
  return Status::unavailable("data directory " + path + ": " + what);
}

// The process id that the owner wrote into the lock file.
std::string owner_of(int lock) {
  std::array<char, 32> text{};
  const ssize_t size = pread(lock, text.data(), text.size() - 1, 0);
  return size > 0 ? std::string(text.data()) : std::string("unknown");
}

Status take_lock(const std::string& path, int lock) {
  if (flock(lock, LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK) {
      return directory_failure(path, "in use by process " + owner_of(lock) +
                                         "; stop it, or give each replica its own directory");
    }
    return directory_failure(path, std::string("cannot be locked: ") + std::strerror(errno));
  }
  const std::string owner = std::to_string(getpid());
  if (ftruncate(lock, 0) != 0 ||
      pwrite(lock, owner.data(), owner.size(), 0) != static_cast<ssize_t>(owner.size())) {
    return directory_failure(path, std::string("cannot be written: ") + std::strerror(errno));
  }
  return {};
}

// Makes the entries of a directory durable. Some file systems do not support fsync() for
// directories; then there is nothing to wait for (fsync(2), EINVAL).
Status sync_directory(const std::string& path, const std::string& name) {
  const int directory = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool synced = directory >= 0 && (fsync(directory) == 0 || errno == EINVAL);
  const int error = errno;
  if (directory >= 0) close(directory);
  if (synced) return {};
  return directory_failure(name, std::string("cannot be synced: ") + std::strerror(error));
}

// Creates a directory and its missing parents. The name of each is durable once its parent is
// synced. Directories that existed before are not synced.
Status make_directory(const std::string& path, const std::string& name) {
  std::error_code error;
  std::vector<std::filesystem::path> missing;
  for (std::filesystem::path each = path;
       each.has_relative_path() && !std::filesystem::exists(each, error);
       each = each.parent_path()) {
    missing.push_back(each);
  }
  std::filesystem::create_directories(path, error);
  if (error) return directory_failure(name, "cannot be made: " + error.message());
  for (const std::filesystem::path& made : missing) {
    const std::string parent = made.parent_path();
    const Status synced = sync_directory(parent, parent);
    if (!synced.ok()) return synced;
  }
  return {};
}

// Releases before 0.6.0 made these with the user's umask. The directory itself keeps its mode,
// because it may be a volume that others manage. Some file systems have no modes, so a failure is
// no reason to stop.
void close_to_others(const std::string& path) {
  using enum std::filesystem::perms;
  for (const char* const name :
       {"store", "store.next", "store.next.new", "store.damaged", "log", "log.damaged", "own",
        "sent", "received", "restore", "restore.staged", "restore.decided"}) {
    std::error_code error;
    std::filesystem::permissions(path + "/" + name, group_all | others_all,
                                 std::filesystem::perm_options::remove, error);
  }
}

// A new replica creates a segment of its log. Any other start lets RocksDB rewrite its list of
// tables, and turn its write-ahead log into a table.
std::uint64_t room_for_start(const std::string& path, DataDirectory::Content content) {
  if (content != DataDirectory::Content::kReplica) return kRoomForStartMax;
  std::uint64_t bytes = kRoomForStartMin;
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(path + "/" + kStoreName, error)) {
    if (file.path().extension() != ".log") continue;
    const std::uintmax_t size = file.file_size(error);
    if (!error) bytes += size;
  }
  return std::min(bytes, kRoomForStartMax);
}

// Without this room, a start would fail halfway and use up the remaining space.
Status check_room(const std::string& path, const std::string& name, std::uint64_t needed_bytes) {
  struct statvfs about{};
  if (statvfs(path.c_str(), &about) != 0) return {};
  const std::uint64_t free_mib = (std::uint64_t{about.f_bavail} * about.f_frsize) >> 20;
  const std::uint64_t needed_mib = needed_bytes >> 20;
  if (free_mib >= needed_mib) return {};
  return directory_failure(name, "its disk is full: " + std::to_string(free_mib) +
                                     " MiB are free, and a start needs " +
                                     std::to_string(needed_mib));
}

}  // namespace

Result<DataDirectory::Content> DataDirectory::look_at(const std::string& path,
                                                      const std::string& name) {
  std::error_code error;
  std::filesystem::directory_iterator entries(path, error);
  if (error) return directory_failure(name, error.message());
  bool others = false;
  bool has_replica = false;
  for (const std::filesystem::directory_entry& entry : entries) {
    const std::string file = entry.path().filename().string();
    if (file == kUnfinishedName) {
      return entry.file_size(error) == 0 ? DataDirectory::Content::kUnfinished
                                         : DataDirectory::Content::kUnfinishedRestore;
    }
    // A repair would replace the link, and so move the data to another disk.
    if ((file == kStoreName || file == "log") && entry.is_symlink(error) && !entry.exists(error)) {
      return directory_failure(name, "the target of the link " + file +
                                         " is missing: mount its disk, or remove the link");
    }
    has_replica = has_replica || file == kStoreName || file == kNextStoreName ||
                  file == kDecidedName || file == kStartedName;
    // Hidden files such as .keep do not belong to a replica, and do no harm.
    others = others || (file != kLockName && file != "lost+found" && !file.starts_with('.'));
  }
  if (has_replica) return DataDirectory::Content::kReplica;
  if (others) return directory_failure(name, "holds files, but not those of a replica");
  return DataDirectory::Content::kEmpty;
}

bool DataDirectory::holds_replica(const std::string& path) {
  const Result<Content> content = look_at(path, path);
  return content.ok() && content.value() == Content::kReplica;
}

Status DataDirectory::make_current(const std::string& path, const std::string& name,
                                   bool may_create) {
  struct stat about{};
  if (stat(path.c_str(), &about) != 0) {
    if (errno != ENOENT) return directory_failure(name, std::strerror(errno));
    if (!may_create) {
      return directory_failure(
          name, "does not exist; the replicas of a new cluster are made with --create");
    }
    if (Status made = make_directory(path, name); !made.ok()) return made;
  } else if (!S_ISDIR(about.st_mode)) {
    return directory_failure(name, "is not a directory");
  }
  return chdir(path.c_str()) == 0 ? Status() : directory_failure(name, std::strerror(errno));
}

Result<DataDirectory> DataDirectory::create(const std::string& path) {
  if (Status made = make_directory(path, path); !made.ok()) return made;
  return open(path, path);
}

Result<DataDirectory> DataDirectory::open(const std::string& path, const std::string& name) {
  Result<Content> content = look_at(path, name);
  if (!content.ok()) return content.status();
  const Status room = check_room(path, name, room_for_start(path, content.value()));
  if (!room.ok()) return room;
  const std::string lock_path = path + "/" + kLockName;
  const int lock = ::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (lock < 0) {
    return directory_failure(name, std::string("cannot be written: ") + std::strerror(errno));
  }
  const Status locked = take_lock(name, lock);
  // Look again: the last owner may have changed the directory meanwhile.
  if (locked.ok()) content = look_at(path, name);
  if (!locked.ok() || !content.ok()) {
    close(lock);
    return locked.ok() ? content.status() : locked;
  }
  close_to_others(path);
  return DataDirectory(path, name, lock, content.value());
}

Status DataDirectory::forget_cached_store() const {
  std::error_code error;
  std::filesystem::directory_iterator files(store_path(), error);
  if (error) return directory_failure(name_, store_path() + ": " + error.message());
  for (const std::filesystem::directory_entry& each : files) {
    const std::string name = each.path().filename().string();
    const bool is_wanted =
        name == "CURRENT" || name.starts_with("MANIFEST-") || each.path().extension() == ".log";
    if (!is_wanted) continue;
    const int file = ::open(each.path().c_str(), O_RDWR | O_CLOEXEC);
    const bool forgotten = file >= 0 && forget_cached(file);
    const int failure = errno;
    if (file >= 0) close(file);
    if (!forgotten) {
      return directory_failure(name_, each.path().string() + ": " + std::strerror(failure));
    }
  }
  return {};
}

bool DataDirectory::has_store() const {
  std::error_code error;
  return std::filesystem::exists(store_path() + "/CURRENT", error);
}

bool DataDirectory::has_log_folder() const {
  std::error_code error;
  return std::filesystem::is_directory(log_path(), error);
}

Status DataDirectory::make_log_folder() const { return make_directory(log_path(), name_); }

Status DataDirectory::begin_replica(bool is_restore) const {
  const std::string mark = path_ + "/" + kUnfinishedName;
  const int file = ::open(mark.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  const bool is_written =
      file >= 0 && (!is_restore || (ftruncate(file, 1) == 0 && fsync(file) == 0));
  const int failure = errno;
  if (file >= 0) close(file);
  if (!is_written) {
    return directory_failure(name_, std::string("cannot be written: ") + std::strerror(failure));
  }
  return sync_directory(path_, name_);
}

Status DataDirectory::finish_replica() const {
  const std::string mark = path_ + "/" + kUnfinishedName;
  if (unlink(mark.c_str()) != 0 && errno != ENOENT) {
    return directory_failure(name_, std::string("cannot be written: ") + std::strerror(errno));
  }
  return sync_directory(path_, name_);
}

bool DataDirectory::has_started() const {
  std::error_code error;
  return std::filesystem::exists(path_ + "/" + kStartedName, error);
}

Status DataDirectory::note_start() const {
  if (has_started()) return {};
  const int file =
      ::open((path_ + "/" + kStartedName).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (file < 0) {
    return directory_failure(name_, std::string("cannot be written: ") + std::strerror(errno));
  }
  close(file);
  return sync_directory(path_, name_);
}

DataDirectory::DataDirectory(DataDirectory&& other) noexcept
    : path_(std::move(other.path_)),
      name_(std::move(other.name_)),
      lock_(std::exchange(other.lock_, -1)),
      content_(other.content_) {}

DataDirectory::~DataDirectory() {
  if (lock_ >= 0) close(lock_);
}

}  // namespace rkv::posix
