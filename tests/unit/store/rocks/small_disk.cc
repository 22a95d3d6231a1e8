#include "small_disk.h"

#include <algorithm>
#include <utility>

namespace rkv::storage {

class SmallDisk::File final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  File(SmallDisk& disk, std::string name, std::unique_ptr<rocksdb::FSWritableFile> file)
      : FSWritableFileOwnerWrapper(std::move(file)), disk_(disk), name_(std::move(name)) {}

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    const rocksdb::IOStatus allowed = disk_.append(name_, data.size());
    return allowed.ok() ? FSWritableFileOwnerWrapper::Append(data, options, debug) : allowed;
  }
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo& /*checksum*/,
                           rocksdb::IODebugContext* debug) override {
    return Append(data, options, debug);
  }

 private:
  SmallDisk& disk_;
  const std::string name_;
};

SmallDisk::SmallDisk(std::uint64_t size)
    : FileSystemWrapper(rocksdb::FileSystem::Default()), free_(size), least_free_(size) {}

std::uint64_t SmallDisk::least_free() const {
  const std::lock_guard lock(mutex_);
  return least_free_;
}

void SmallDisk::resize(std::uint64_t free) {
  const std::lock_guard lock(mutex_);
  free_ = least_free_ = free;
}

rocksdb::IOStatus SmallDisk::append(const std::string& name, std::uint64_t size) {
  const std::lock_guard lock(mutex_);
  if (size > free_) return rocksdb::IOStatus::NoSpace("no space, says the test");
  free_ -= size;
  least_free_ = std::min(least_free_, free_);
  files_[name] += size;
  return rocksdb::IOStatus::OK();
}

rocksdb::IOStatus SmallDisk::NewWritableFile(const std::string& name,
                                             const rocksdb::FileOptions& options,
                                             std::unique_ptr<rocksdb::FSWritableFile>* result,
                                             rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus status = FileSystemWrapper::NewWritableFile(name, options, result, debug);
  if (status.ok()) *result = std::make_unique<File>(*this, name, std::move(*result));
  return status;
}

rocksdb::IOStatus SmallDisk::DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                                        rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus status = FileSystemWrapper::DeleteFile(name, options, debug);
  const std::lock_guard lock(mutex_);
  const auto file = files_.find(name);
  if (!status.ok() || file == files_.end()) return status;
  free_ += file->second;
  files_.erase(file);
  return status;
}

rocksdb::IOStatus SmallDisk::RenameFile(const std::string& from, const std::string& to,
                                        const rocksdb::IOOptions& options,
                                        rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus status = FileSystemWrapper::RenameFile(from, to, options, debug);
  const std::lock_guard lock(mutex_);
  if (auto file = files_.extract(from); status.ok() && file) {
    file.key() = to;
    files_.insert(std::move(file));
  }
  return status;
}

rocksdb::IOStatus SmallDisk::GetFreeSpace(const std::string& /*path*/,
                                          const rocksdb::IOOptions& /*options*/,
                                          std::uint64_t* free, rocksdb::IODebugContext* /*debug*/) {
  const std::lock_guard lock(mutex_);
  *free = free_;
  return rocksdb::IOStatus::OK();
}

}  // namespace rkv::storage
