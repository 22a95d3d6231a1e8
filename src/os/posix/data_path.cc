#include "os/posix/data_path.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "os/posix/data_directory.h"
#include "os/posix/system.h"

namespace rkv::posix {
namespace {

bool is_working_directory(const std::filesystem::path& path) {
  std::error_code error;
  return std::filesystem::equivalent(path, ".", error);
}

}  // namespace

DataPath::DataPath(std::string name) : name_(std::move(name)), absolute_(absolute_path(name_)) {}

Status DataPath::enter(bool may_create) {
  if (has_entered_ && DataDirectory::holds_replica(".")) {
    if (look() != Target::kOtherReplica) return {};
    left_replica_ = whereabouts();
  }
  const Status status = DataDirectory::make_current(absolute_, name_, may_create);
  has_entered_ |= status.ok();
  return status;
}

DataPath::Target DataPath::look() const {
  if (is_working_directory(absolute_)) return Target::kHere;
  return DataDirectory::holds_replica(absolute_) ? Target::kOtherReplica : Target::kNoReplica;
}

// The kernel names a directory by its own path, even if a mount hides it there.
std::string DataPath::whereabouts() const {
  std::error_code error;
  const std::filesystem::path here = std::filesystem::current_path(error);
  if (error) return "a directory that was removed or unmounted";
  if (is_working_directory(here)) return here.string();
  return "the directory " + here.string() + " beneath the mount that hides it";
}

}  // namespace rkv::posix
