#include "rkv/bulk/dump_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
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
#include "rkv/syntax/files.h"

namespace rkv::cli {
namespace {

constexpr mode_t kMode = S_IRUSR | S_IWUSR | S_IRGRP | S_IWGRP | S_IROTH | S_IWOTH;
constexpr std::size_t kCheckpointSizeMax = 64 * 1024;
constexpr std::uint64_t kCheckpointVersion = 1;

// The kind of a file that is not a regular one; empty if it is regular, or does not exist.
Result<std::string_view> other_kind(const std::string& path) {
  struct stat info {};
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

// Makes the name of a file durable. Some file systems cannot, and say EINVAL.
Status sync_folder_of(const std::string& path) {
  const std::string folder = std::filesystem::path(path).parent_path().string();
  const int descriptor =
      open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return Status();  // a folder may be written without being readable
  const int error = fsync(descriptor) == 0 || errno == EINVAL ? 0 : errno;
  close(descriptor);
  return error == 0 ? Status() : system_failure(path, error);
}

bool exists(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

std::optional<DumpCheckpoint> parse_checkpoint(const std::string& text) {
  const Json json = parse_json(text);
  if (!json.is_object()) return std::nullopt;
  const std::optional<std::string> token = find_bytes(json, "token");
  const std::optional<std::string> server = find_bytes(json, "server");
  const std::optional<std::string> range = find_bytes(json, "range");
  const std::optional<std::uint64_t> size = find_number(json, "size");
  const std::optional<std::uint64_t> revision = find_number(json, "revision");
  if (find_number(json, "rkv_dump_place") != kCheckpointVersion) return std::nullopt;
  if (!token || !server || !range || !size || !revision) return std::nullopt;
  return DumpCheckpoint{*token, *server, *size, *range, *revision};
}

// Reads the first `size` bytes of a dump into the hash.
Status read_part(const std::string& path, std::uint64_t size, DumpHash* hash) {
  const Result<std::unique_ptr<InputFile>> file = InputFile::open(path);
  if (!file.ok()) return file.status();
  LineReader lines(*file.value(), kDumpLineMax);
  DumpReader reader;
  std::uint64_t read = 0;
  while (read < size) {
    const Result<std::optional<std::string>> line = lines.next();
    if (!line.ok()) return line.status();
    if (!line.value()) break;
    read += line.value()->size() + 1;
    const Result<std::optional<DumpReader::Entry>> entry = reader.take(*line.value());
    if (!entry.ok()) {
      return Status::invalid(fmt::format("{}: {}", printable(path, 300), entry.status().reason()));
    }
    if (entry.value()) hash->add(entry.value()->key, entry.value()->value);
  }
  if (read == size) return Status();
  return Status::invalid(
      fmt::format("{} has changed: run it again without --resume", printable(path, 300)));
}

}  // namespace

DumpFile::DumpFile(std::string path)
    : path_(std::move(path)),
      part_path_(path_ + ".part"),
      checkpoint_path_(part_path_ + ".place") {}

DumpFile::~DumpFile() {
  if (descriptor_ >= 0) close(descriptor_);
}

Status DumpFile::open_part(int flags) {
  descriptor_ = open(part_path_.c_str(), O_WRONLY | O_CLOEXEC | flags, kMode);
  return descriptor_ < 0 ? system_failure(part_path_, errno) : Status();
}

Status DumpFile::check_path() const {
  Status status =
      check_regular(path_, "name another FILE, or leave it out and redirect standard output");
  return status.ok() ? check_regular(part_path_, "remove it, or name another FILE") : status;
}

Status DumpFile::create() {
  // Removed first, so that the checkpoint always belongs to the present file.
  unlink(checkpoint_path_.c_str());
  return open_part(O_CREAT | O_TRUNC);
}

Result<std::optional<DumpCheckpoint>> DumpFile::reopen(DumpHash* hash) {
  if (!exists(part_path_) || !exists(checkpoint_path_)) return std::optional<DumpCheckpoint>();
  const Result<std::string> text = read_file(checkpoint_path_, kCheckpointSizeMax);
  if (!text.ok()) return text.status();
  std::optional<DumpCheckpoint> checkpoint = parse_checkpoint(text.value());
  if (!checkpoint) {
    return Status::invalid(
        fmt::format("{} does not say where to continue: run it again without "
                    "--resume",
                    printable(checkpoint_path_, 300)));
  }
  if (Status status = read_part(part_path_, checkpoint->size, hash); !status.ok()) return status;
  if (Status status = open_part(O_APPEND); !status.ok()) return status;
  if (ftruncate(descriptor_, static_cast<off_t>(checkpoint->size)) != 0) {
    return system_failure(part_path_, errno);
  }
  size_ = checkpoint->size;
  return checkpoint;
}

Status DumpFile::write(std::string_view bytes) {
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
  Json json = {{"rkv_dump_place", kCheckpointVersion}};
  json["token_base64"] = to_base64(checkpoint.token);
  json["server"] = checkpoint.server;
  json["size"] = size_;
  json["range"] = checkpoint.range;
  json["revision"] = checkpoint.revision;
  return replace_file(checkpoint_path_, to_line(json) + "\n");
}

Status DumpFile::commit() {
  if (fsync(descriptor_) != 0) return system_failure(part_path_, errno);
  if (rename(part_path_.c_str(), path_.c_str()) != 0) return system_failure(path_, errno);
  unlink(checkpoint_path_.c_str());
  return sync_folder_of(path_);
}

void DumpFile::discard() {
  unlink(part_path_.c_str());
  unlink(checkpoint_path_.c_str());
}

}  // namespace rkv::cli
