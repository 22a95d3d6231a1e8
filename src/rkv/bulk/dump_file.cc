#include "rkv/bulk/dump_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/json.h"
#include "formats/input/text_input.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {
namespace {

constexpr const char* kAccessListName = "system.posix_acl_access";
// An attempt to take FILE.part is repeated if it removes an old one, or meets another dump.
constexpr int kTakePartAttemptsMax = 8;
constexpr std::size_t kCheckpointSizeMax = 64 * 1024;

// Releases before 0.4.0 write plain text under any name. The two kinds must not mix in one file.
std::uint64_t checkpoint_version(Packing packing) { return packing == Packing::kNone ? 1 : 2; }

// The kind of a file that is not a regular one; empty if it is regular, or does not exist.
Result<std::string_view> other_kind(const std::string& path) {
  struct stat info{};
  // Looks at a link itself, not at its target, because rename() replaces the link: /dev/stdout is
  // one.
  if (lstat(path.c_str(), &info) != 0) {
    if (errno == ENOENT) return std::string_view();
    return system_failure(path, errno);
  }
  if (S_ISREG(info.st_mode)) return std::string_view();
  if (S_ISDIR(info.st_mode)) return std::string_view("a directory");
  if (S_ISLNK(info.st_mode)) return std::string_view("a symbolic link");
  return std::string_view(S_ISFIFO(info.st_mode) ? "a FIFO" : "a device or a socket");
}

Status check_regular(const std::string& path, std::string_view advice) {
  const Result<std::string_view> kind = other_kind(path);
  if (!kind.ok()) return kind.status();
  if (kind.value().empty()) return Status();
  return Status::invalid(fmt::format("{} is {}, and the dump would replace it: {}",
                                     printable(path, 300), kind.value(), advice));
}

std::string folder_of(const std::string& path) {
  const std::string folder = std::filesystem::path(path).parent_path().string();
  return folder.empty() ? "." : folder;
}

// Whether anybody may have put this file there, as in /tmp. Its owner must not get the dump.
bool is_of_stranger(const std::string& path, const struct stat& file) {
  struct stat folder{};
  if (stat(folder_of(path).c_str(), &folder) != 0) return true;
  return (folder.st_mode & S_IWOTH) != 0 && file.st_uid != geteuid() &&
         file.st_uid != folder.st_uid;
}

// Gives the open file the access control list of `path`, or none if that has none.
bool copy_access_list(const std::string& path, int descriptor) {
  std::string list(XATTR_SIZE_MAX, '\0');
  const ssize_t size = lgetxattr(path.c_str(), kAccessListName, list.data(), list.size());
  if (size >= 0) {
    return fsetxattr(descriptor, kAccessListName, list.data(), static_cast<std::size_t>(size), 0) ==
           0;
  }
  const auto has_none = [] { return errno == ENODATA || errno == ENOTSUP; };
  return has_none() && (fremovexattr(descriptor, kAccessListName) == 0 || has_none());
}

// Gives the open file the owner and the rights of `path`, if that exists. A step that is not
// allowed leaves narrower rights: those of the group go only to the same group.
void copy_rights(const std::string& path, int descriptor) {
  struct stat old{};
  if (lstat(path.c_str(), &old) != 0 || !S_ISREG(old.st_mode) || is_of_stranger(path, old)) return;
  const bool has_group = fchown(descriptor, old.st_uid, old.st_gid) == 0 ||
                         fchown(descriptor, static_cast<uid_t>(-1), old.st_gid) == 0;
  const mode_t of_group = has_group && copy_access_list(path, descriptor) ? S_IRWXG : 0;
  fchmod(descriptor, old.st_mode & (S_IRWXU | of_group | S_IRWXO));
}

// Makes the name of a file durable. Some file systems cannot, and say EINVAL.
Status sync_folder_of(const std::string& path) {
  const int descriptor = open(folder_of(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return Status();  // a folder may be written without being readable
  const int error = fsync(descriptor) == 0 || errno == EINVAL ? 0 : errno;
  close(descriptor);
  return error == 0 ? Status() : system_failure(path, error);
}

bool exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

std::optional<DumpCheckpoint> parse_checkpoint(const std::string& text, Packing packing) {
  const Json json = parse_json(text);
  if (!json.is_object()) return std::nullopt;
  const std::optional<std::string> token = find_bytes(json, "token");
  const std::optional<std::string> server = find_bytes(json, "server");
  const std::optional<std::string> range = find_bytes(json, "range");
  const std::optional<std::uint64_t> size = find_number(json, "size");
  const std::optional<std::uint64_t> revision = find_number(json, "revision");
  if (find_number(json, "rkv_dump_place") != checkpoint_version(packing)) return std::nullopt;
  if (!token || !server || !range || !size || !revision) return std::nullopt;
  return DumpCheckpoint{*token, *server, *size, *range, *revision};
}

Status part_has_changed(const std::string& path) {
  return Status::invalid(
      fmt::format("{} has changed: run it again without --resume", printable(path, 300)));
}

// Reads the beginning of a dump into the hash. The file must have `size` bytes.
Status read_part(const std::string& path, std::uint64_t size, DumpHash* hash) {
  const Result<std::unique_ptr<InputFile>> file = InputFile::open(path);
  if (!file.ok()) return file.status();
  const bool has_size = file.value()->size() == size;
  input::TextInput text(*file.value());
  LineReader lines(text, kDumpLineMax);
  DumpReader reader(false, "run it again without --resume");
  if (!has_size) return part_has_changed(path);
  while (true) {
    const Result<std::optional<std::string>> line = lines.next();
    if (!line.ok()) return line.status();
    if (!line.value()) break;
    const Result<std::optional<DumpReader::Entry>> entry = reader.take(*line.value());
    if (!entry.ok()) {
      return Status::invalid(fmt::format("{}: {}", printable(path, 300), entry.status().reason()));
    }
    if (const auto& it = entry.value()) hash->add(it->key, it->value, it->lease, it->version);
  }
  if (reader.has_header()) {
    hash->set_header(reader.header());
    return Status();
  }
  return part_has_changed(path);
}

}  // namespace

DumpFile::DumpFile(std::string path, std::optional<Packing> packing)
    : path_(std::move(path)),
      part_path_(path_ + ".part"),
      checkpoint_path_(part_path_ + ".place"),
      packing_(packing.value_or(packing_of_name(path_))) {}

DumpFile::~DumpFile() { close_part(); }

void DumpFile::close_part() {
  if (descriptor_ >= 0) close(std::exchange(descriptor_, -1));
}

bool DumpFile::has_part() const {
  struct stat opened{};
  struct stat named{};
  return fstat(descriptor_, &opened) == 0 && lstat(part_path_.c_str(), &named) == 0 &&
         opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

// An old FILE.part is removed, not emptied: others may own it, or have it open. On a file system
// without locks the later dump wins, and the earlier one fails when it sees that.
Status DumpFile::take_part(bool is_new) {
  constexpr int kFlags = O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
  for (int attempt = 0; attempt < kTakePartAttemptsMax; ++attempt) {
    close_part();
    if (is_new) descriptor_ = open(part_path_.c_str(), kFlags | O_CREAT | O_EXCL, kOwnerOnlyMode);
    const bool is_old = !is_new || (descriptor_ < 0 && errno == EEXIST);
    if (is_old) descriptor_ = open(part_path_.c_str(), kFlags);
    if (descriptor_ < 0 && is_old && errno == ENOENT) continue;
    if (descriptor_ < 0) return system_failure(part_path_, errno);
    if (flock(descriptor_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) break;
    // The dump that had the lock may have renamed the file to FILE meanwhile.
    if (!has_part()) continue;
    if (!is_new || !is_old) return Status();
    if (unlink(part_path_.c_str()) != 0) return system_failure(part_path_, errno);
  }
  close_part();
  return {StatusCode::kBusy,
          fmt::format("another dump is writing {}: wait for its end, or name another FILE",
                      printable(part_path_, 300))};
}

Status DumpFile::check_part() const {
  if (has_part()) return Status();
  return Status::internal(fmt::format("{} was removed or replaced during the dump: run it again",
                                      printable(part_path_, 300)));
}

Status DumpFile::check_path() const {
  Status status =
      check_regular(path_, "name another FILE, or leave it out and redirect standard output");
  return status.ok() ? check_regular(part_path_, "remove it, or name another FILE") : status;
}

Status DumpFile::create() {
  if (Status status = take_part(true); !status.ok()) return status;
  // Before the first byte is written, so that a checkpoint never fits the data of another dump.
  remove_checkpoint();
  return Status();
}

Result<std::optional<DumpCheckpoint>> DumpFile::reopen(DumpHash* hash) {
  if (!exists(part_path_) || !exists(checkpoint_path_)) return std::optional<DumpCheckpoint>();
  if (Status status = take_part(false); !status.ok()) return status;
  const Result<std::string> text = read_file(checkpoint_path_, kCheckpointSizeMax);
  if (!text.ok()) return text.status();
  std::optional<DumpCheckpoint> checkpoint = parse_checkpoint(text.value(), packing_);
  if (!checkpoint) {
    return Status::invalid(
        fmt::format("{} does not say where to continue: run it again without "
                    "--resume",
                    printable(checkpoint_path_, 300)));
  }
  const auto size = static_cast<off_t>(checkpoint->size);
  if (lseek(descriptor_, 0, SEEK_END) > size && ftruncate(descriptor_, size) != 0) {
    return system_failure(part_path_, errno);
  }
  if (Status status = read_part(part_path_, checkpoint->size, hash); !status.ok()) return status;
  fchmod(descriptor_, kOwnerOnlyMode);  // 0.1.0 made it readable for all
  size_ = checkpoint->size;
  return checkpoint;
}

Status DumpFile::write(std::string_view bytes) {
  const Result<std::string> packed = pack(packing_, bytes);
  if (!packed.ok()) return packed.status();
  bytes = packed.value();
  while (!bytes.empty()) {
    const ssize_t count = ::write(descriptor_, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_failure(part_path_, errno);
    size_ += static_cast<std::uint64_t>(count);
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return Status();
}

Status DumpFile::save_checkpoint(const DumpCheckpoint& checkpoint) {
  if (Status status = check_part(); !status.ok()) return status;
  Json json = {{"rkv_dump_place", checkpoint_version(packing_)}};
  json["token_base64"] = to_base64(checkpoint.token);
  json["server"] = checkpoint.server;
  json["size"] = size_;
  json["range"] = checkpoint.range;
  json["revision"] = checkpoint.revision;
  return replace_file(checkpoint_path_, to_line(json) + "\n", kOwnerOnlyMode);
}

void DumpFile::remove_checkpoint() {
  unlink(checkpoint_path_.c_str());
  unlink((checkpoint_path_ + ".new").c_str());  // of a dump that was killed in replace_file()
}

// The checkpoint goes first, here and in discard(): without FILE.part there is no lock on it.
Status DumpFile::commit() {
  if (fsync(descriptor_) != 0) return system_failure(part_path_, errno);
  if (Status status = check_part(); !status.ok()) return status;
  remove_checkpoint();
  copy_rights(path_, descriptor_);
  if (rename(part_path_.c_str(), path_.c_str()) != 0) return system_failure(path_, errno);
  return sync_folder_of(path_);
}

void DumpFile::discard() {
  if (!has_part()) return;
  remove_checkpoint();
  unlink(part_path_.c_str());
}

}  // namespace rkv::cli
