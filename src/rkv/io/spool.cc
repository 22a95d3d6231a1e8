#include "rkv/io/spool.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <utility>

#include "base/byte_size.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/xdr.h"
#include "os/posix/system.h"

namespace rkv::cli {
namespace {

constexpr mode_t kOnlyOwner = S_IRUSR | S_IWUSR;
constexpr std::size_t kSpooledHeadSize = 8;

Status spool_failure(std::string_view why = std::strerror(errno)) {
  return Status::internal(
      fmt::format("a temporary file in {}: {}; TMPDIR names another folder", spool_folder(), why));
}

// Only a file of O_TMPFILE can get a name later, but not every file system has that.
int open_nameless_file() {
  int file = ::open(spool_folder().c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, kOnlyOwner);
  if (file >= 0) return file;
  std::string path = spool_folder() + "/rkv-spool.XXXXXX";
  file = mkostemp(path.data(), O_CLOEXEC);
  if (file >= 0) unlink(path.c_str());
  return file;
}

std::string absolute_path_of(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path, error);
  return error ? path : whole.string();
}

}  // namespace

std::string spool_folder() {
  const char* const given = std::getenv("TMPDIR");
  if (given != nullptr && *given != '\0') return given;
  return ::access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

Spool::~Spool() {
  if (file_ >= 0) close(file_);
}

Status Spool::write(std::string_view record) {
  RKV_CHECK(record.size() <= kRecordBytesMax, "a record has one key and its value at most");
  unwritten_ += xdr::encode(static_cast<std::uint32_t>(record.size()), crc32c(0, record));
  unwritten_ += record;
  return unwritten_.size() > kMemoryBytes || !path_.empty() ? flush() : Status();
}

Status Spool::flush() {
  if (file_ < 0) file_ = open_nameless_file();
  if (file_ < 0) return spool_failure();
  if (std::error_code error;
      free_bytes_ != 0 &&
      std::filesystem::space(spool_folder(), error).available < free_bytes_ + unwritten_.size()) {
    return spool_failure("it would leave less than " + size_text(free_bytes_) + " free");
  }
  for (std::size_t done = 0; done < unwritten_.size();) {
    const ssize_t size = pwrite(file_, &unwritten_[done], unwritten_.size() - done,
                                static_cast<off_t>(file_size_ + done));
    if (size < 0) return spool_failure();
    done += static_cast<std::size_t>(size);
  }
  file_size_ += unwritten_.size();
  unwritten_.clear();
  return {};
}

Result<std::string> Spool::read(std::uint64_t& offset) const {
  std::string bytes;
  const auto fetch = [&](std::uint64_t at, std::size_t count) {
    bytes.resize(count);
    if (at >= file_size_) return unwritten_.copy(bytes.data(), count, at - file_size_) == count;
    return pread(file_, bytes.data(), count, static_cast<off_t>(at)) >= 0;
  };
  const auto damage = [&] {
    return Status::invalid(fmt::format("a damaged record at byte {}", offset));
  };
  const std::uint64_t start = offset + kSpooledHeadSize;
  if (start > end()) return damage();
  if (!fetch(offset, kSpooledHeadSize)) return spool_failure();
  std::uint32_t size = 0;
  std::uint32_t checksum = 0;
  const bool has_head = xdr::decode(bytes, size, checksum).ok();
  if (!has_head || size > kRecordBytesMax || start + size > end()) return damage();
  if (!fetch(start, size)) return spool_failure();
  if (crc32c(0, bytes) != checksum) return damage();
  offset = start + size;
  return bytes;
}

// ---- A file with a name ----

Status Spool::keep(std::string_view stem) {
  if (Status status = flush(); !status.ok()) return status;
  std::uint64_t random = 0;
  posix::fill_random(&random, sizeof random);
  const std::string path =
      absolute_path_of(fmt::format("{}/{}{:016x}", spool_folder(), stem, random));
  const std::string nameless = fmt::format("/proc/self/fd/{}", file_);
  if (fsync(file_) != 0) return spool_failure();
  if (linkat(AT_FDCWD, nameless.c_str(), AT_FDCWD, path.c_str(), AT_SYMLINK_FOLLOW) != 0 &&
      !copy_to(path)) {
    return spool_failure();
  }
  path_ = path;
  if (const int folder = ::open(spool_folder().c_str(), O_RDONLY | O_CLOEXEC); folder >= 0) {
    fsync(folder);
    close(folder);
  }
  return {};
}

// If it fails, see errno.
bool Spool::copy_to(const std::string& path) {
  int copy = ::open(path.c_str(), O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, kOnlyOwner);
  if (copy < 0) return false;
  off_t offset = 0;
  while (sendfile(copy, file_, &offset, kMemoryBytes) > 0) continue;
  const bool is_copied = std::cmp_equal(offset, file_size_) && fsync(copy) == 0;
  const int error = errno;
  is_copied ? std::swap(copy, file_) : void(unlink(path.c_str()));
  close(copy);
  errno = error;
  return is_copied;
}

// Another user may put a file or a link into a shared folder.
Status Spool::open(const std::string& path) {
  file_ = ::open(path.c_str(), O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
  struct stat about{};
  if (file_ < 0 || fstat(file_, &about) != 0) {
    if (errno == ELOOP) return Status::invalid("it is a symbolic link");
    return {errno == EACCES ? StatusCode::kDenied : StatusCode::kInvalid, std::strerror(errno)};
  }
  if (!S_ISREG(about.st_mode)) return Status::invalid("it is no regular file");
  if (about.st_uid != geteuid()) return {StatusCode::kDenied, "it has another owner"};
  if ((about.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
    return {StatusCode::kDenied, "other users may write it"};
  }
  file_size_ = static_cast<std::uint64_t>(about.st_size);
  path_ = absolute_path_of(path);
  return {};
}

}  // namespace rkv::cli
