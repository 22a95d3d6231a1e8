#include "rkv/io/spool.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace rkv::cli {
namespace {

Status spool_failure() {
  const char* const why = std::strerror(errno);
  return Status::internal(
      fmt::format("a temporary file in {}: {}; TMPDIR names another folder", spool_folder(), why));
}

// Null after a failure.
std::FILE* open_nameless_file() {
  std::string path = spool_folder() + "/rkv-spool.XXXXXX";
  const int descriptor = mkostemp(path.data(), O_CLOEXEC);
  if (descriptor < 0) return nullptr;
  unlink(path.c_str());
  return fdopen(descriptor, "w+");
}

}  // namespace

std::string spool_folder() {
  const char* const given = std::getenv("TMPDIR");
  if (given != nullptr && *given != '\0') return given;
  return ::access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

Status Spool::write(std::string record) {
  const std::size_t size = record.size();
  written_bytes_ += size;
  if (written_bytes_ <= kMemoryBytes) {
    in_memory_.push_back(std::move(record));
    return {};
  }
  if (file_ == nullptr) file_.reset(open_nameless_file());
  const bool is_written = file_ != nullptr &&
                          std::fwrite(&size, sizeof size, 1, file_.get()) == 1 &&
                          std::fwrite(record.data(), 1, size, file_.get()) == size;
  return is_written ? Status() : spool_failure();
}

Result<std::optional<std::string>> Spool::read() {
  std::FILE* const file = file_.get();
  if (!std::exchange(is_rewound_, true) && file != nullptr && std::fseek(file, 0, SEEK_SET) != 0) {
    return spool_failure();
  }
  std::optional<std::string> record;
  if (!in_memory_.empty()) {
    record = std::move(in_memory_.front());
    in_memory_.pop_front();
  } else if (std::size_t size = 0;
             file != nullptr && std::fread(&size, sizeof size, 1, file) == 1) {
    if (std::fread(record.emplace(size, '\0').data(), 1, size, file) != size)
      return spool_failure();
  }
  if (file != nullptr && std::ferror(file) != 0) return spool_failure();
  return record;
}

}  // namespace rkv::cli
