#include "store/files/state_folder.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <system_error>
#include <vector>

#include "base/bytes.h"

namespace rkv::storage {
namespace {

constexpr std::size_t kHashedAtOnce = std::size_t{1} << 20;  // bytes

Status failure(const std::string& path, const std::string& reason) {
  return Status::unavailable(path + ": " + reason);
}
Status failure(const std::string& path) { return failure(path, std::strerror(errno)); }

class File {
 public:
  File(const std::string& path, int flags)
      : descriptor_(::open(path.c_str(), flags | O_CLOEXEC, 0644)) {}
  ~File() {
    if (is_open()) ::close(descriptor_);
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;

  bool is_open() const { return descriptor_ >= 0; }
  int descriptor() const { return descriptor_; }

 private:
  const int descriptor_;
};

// False after an error (errno), or if the file is shorter (errno is 0).
bool read_fully(const File& file, std::uint64_t offset, char* to, std::size_t size) {
  while (size > 0) {
    errno = 0;
    const ssize_t got = pread(file.descriptor(), to, size, static_cast<off_t>(offset));
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return false;
    to += got;
    offset += static_cast<std::uint64_t>(got);
    size -= static_cast<std::size_t>(got);
  }
  return true;
}

Status sync_path(const std::string& path, int flags) {
  const File file(path, flags);
  if (!file.is_open()) return failure(path);
  if (fsync(file.descriptor()) == 0) return {};
  return (flags & O_DIRECTORY) != 0 && errno == EINVAL ? Status() : failure(path);
}

// Returns whether the folder is gone.
bool remove_own_in(const std::filesystem::path& folder, std::error_code& error) {
  constexpr std::array<std::string_view, 7> kOwnFolders = {
      "store", "store.next", "store.damaged", "log", "old", "received", "sent"};
  bool is_empty = true;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end;) {
    const std::string name = it->path().filename();
    if (name == "history" || name == "counts") {
      std::filesystem::remove_all(it->path(), error);
    } else if (is_directory(it->symlink_status(error))) {
      is_empty &= std::ranges::contains(kOwnFolders, name) && remove_own_in(it->path(), error);
    } else {
      is_empty &= is_own_name(name) && std::filesystem::remove(it->path(), error);
    }
    if (!error) it.increment(error);
  }
  return !error && is_empty && std::filesystem::remove(folder, error);
}

// An overlay may refuse to rename the folder, which is copied then.
Status set_aside(const std::string& folder) {
  std::error_code error;
  std::string kept = folder + ".kept";
  for (int number = 2; std::filesystem::exists(kept, error); ++number) {
    kept = folder + ".kept" + std::to_string(number);
  }
  std::filesystem::rename(folder, kept, error);
  if (error == std::errc::cross_device_link) {
    using std::filesystem::copy_options;
    std::filesystem::copy(folder, kept, copy_options::recursive | copy_options::copy_symlinks,
                          error);
    if (!error) std::filesystem::remove_all(folder, error);
  }
  return error ? failure(folder, error.message()) : Status();
}

}  // namespace

Status sync_folder(const std::string& path) { return sync_path(path, O_RDONLY | O_DIRECTORY); }
Status sync_file(const std::string& path) { return sync_path(path, O_RDONLY); }

bool is_own_name(const std::string& name) {
  constexpr std::array kPatterns = {"+([0-9]).@(sst|blob|log|dbtmp)?(.trash)",
                                    "+([0-9a-f])?(.part)",
                                    "MANIFEST-+([0-9])",
                                    "OPTIONS-+([0-9])?(.dbtmp)",
                                    "LOG?(.old.+([0-9]))",
                                    "@(CURRENT|IDENTITY|LOCK|DAMAGED)",
                                    "@(lock|own|ready|put-back)"};
  return std::ranges::any_of(kPatterns, [&name](const char* pattern) {
    return fnmatch(pattern, name.c_str(), FNM_EXTMATCH) == 0;
  });
}

bool has_foreign_file(const std::string& folder) {
  std::error_code error;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end;
       it.increment(error)) {
    if (!is_own_name(it->path().filename())) return true;
  }
  return false;
}

Status remove_own_files(const std::string& path) {
  std::error_code error;
  if (!is_directory(std::filesystem::symlink_status(path, error))) {
    std::filesystem::remove(path, error);
  } else if (!remove_own_in(path, error) && !error) {
    return set_aside(path);
  }
  return error ? failure(path, error.message()) : Status();
}

Status make_folder(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  return error ? failure(path, error.message()) : Status();
}

Status rename_path(const std::string& from, const std::string& to) {
  return ::rename(from.c_str(), to.c_str()) == 0 ? Status() : failure(to);
}

Status link_or_copy(const std::string& from, const std::string& to, bool is_changed_later) {
  if (!is_changed_later && ::link(from.c_str(), to.c_str()) == 0) return {};
  std::error_code error;
  std::filesystem::copy_file(from, to, error);
  return error ? failure(to, error.message()) : sync_file(to);
}

Result<env::StateFileHash> hash_file(const std::string& path) {
  const File file(path, O_RDONLY);
  if (!file.is_open()) return failure(path);
  const std::unique_ptr<XXH3_state_t, XXH_errorcode (*)(XXH3_state_t*)> state(XXH3_createState(),
                                                                              XXH3_freeState);
  XXH3_128bits_reset(state.get());
  const std::uint64_t size = size_of(path);
  std::string buffer(kHashedAtOnce, '\0');
  for (std::uint64_t offset = 0; offset < size; offset += buffer.size()) {
    buffer.resize(std::min<std::uint64_t>(buffer.size(), size - offset));
    if (!read_fully(file, offset, buffer.data(), buffer.size())) return failure(path);
    XXH3_128bits_update(state.get(), buffer.data(), buffer.size());
  }
  XXH128_canonical_t canonical;
  XXH128_canonicalFromHash(&canonical, XXH3_128bits_digest(state.get()));
  env::StateFileHash hash{};
  std::copy(std::begin(canonical.digest), std::end(canonical.digest), hash.begin());
  return hash;
}

std::string name_of(const env::StateFileHash& hash) {
  return to_hex({reinterpret_cast<const char*>(hash.data()), hash.size()});
}

Result<std::string> read_part(const std::string& path, std::uint64_t offset, std::size_t size) {
  const File file(path, O_RDONLY);
  if (!file.is_open()) return failure(path);
  std::string part(size, '\0');
  if (read_fully(file, offset, part.data(), size)) return part;
  return errno == 0 ? failure(path, "it is shorter than expected") : failure(path);
}

Status append_part(const std::string& path, const std::string& part) {
  const File file(path, O_WRONLY | O_CREAT | O_APPEND);
  if (!file.is_open()) return failure(path);
  for (std::size_t written = 0; written < part.size();) {
    const ssize_t more = ::write(file.descriptor(), part.data() + written, part.size() - written);
    if (more < 0 && errno == EINTR) continue;
    if (more <= 0) return failure(path);
    written += static_cast<std::size_t>(more);
  }
  return {};
}

std::uint64_t size_of(const std::string& path) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(path, error);
  return error ? 0 : size;
}

std::uint64_t room_on_disk_of(const std::string& path) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(path, error);
  return error ? UINT64_MAX : space.available;
}

Status replace_file(const std::string& path, const std::string& content) {
  const std::string next = path + ".new";
  Status status = remove_own_files(next);
  if (status.ok()) status = append_part(next, content);
  if (status.ok()) status = sync_file(next);
  if (status.ok()) status = rename_path(next, path);
  return status.ok() ? sync_folder(std::filesystem::path(path).parent_path()) : status;
}

}  // namespace rkv::storage
