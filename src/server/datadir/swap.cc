#include "server/datadir/swap.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "base/failpoint.h"
#include "server/datadir/replica_files.h"
#include "store/files/state_folder.h"
#include "store/rocks/damaged_state.h"

namespace rkv::datadir {
namespace {

Result<bool> path_exists(const std::string& path) {
  std::error_code error;
  const bool exists = std::filesystem::exists(path, error);
  if (error) return Status::unavailable(path + ": " + error.message());
  return exists;
}

// Does nothing if `path` is missing.
Status move_into(const std::filesystem::path& path, const std::filesystem::path& folder) {
  const Result<bool> exists = path_exists(path);
  if (!exists.ok() || !exists.value()) return exists.status();
  Status status = storage::rename_path(path, folder / path.filename());
  if (status.ok()) status = storage::sync_folder(folder);
  if (status.ok()) status = storage::sync_folder(path.parent_path());
  RKV_FAILPOINT(restore_after_move);
  return status;
}

// An overlay cannot rename a folder of its lower layer, as in a container's image.
Status move_away(const std::filesystem::path& path, const std::filesystem::path& folder) {
  if (move_into(path, folder).ok()) return {};
  const Status removed = storage::remove_own_files(path);
  return removed.ok() ? storage::sync_folder(path.parent_path()) : removed;
}

bool is_link_or_mount(const std::string& path) {
  struct statx about{};
  if (statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &about) != 0) return false;
  return S_ISLNK(about.stx_mode) || (about.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

// Whether this name is taken by anything but a staged replica.
bool is_foreign(const std::string& path) {
  std::error_code error;
  const std::filesystem::file_status kind = std::filesystem::symlink_status(path, error);
  if (!is_directory(kind)) return exists(kind);
  for (std::filesystem::directory_iterator it(path, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().filename();
    if (name != "lock" && name != "store" && name != "log") return true;
  }
  return static_cast<bool>(error);
}

}  // namespace

std::string free_staged_path(const posix::DataDirectory& directory) {
  return is_foreign(directory.staged_path()) ? directory.other_staged_path()
                                             : directory.staged_path();
}

Status check_store_is_inside(const posix::DataDirectory& directory) {
  if (!is_link_or_mount(directory.store_path())) return {};
  return Status::invalid(fmt::format(
      "data directory {0}: its store is a link or a mount point, which a state transfer or a "
      "restore cannot replace. Move the other files of {0} to that disk, so that they lie beside a "
      "plain directory named store. Then mount the disk at {0}, or change --data-dir",
      directory.name()));
}

Status check_can_swap(const posix::DataDirectory& directory) {
  for (const char* const name : {"/store", "/log"}) {
    if (!is_link_or_mount(directory.path() + name)) continue;
    return Status::invalid(directory.name() + name +
                           " is a link or a mount point, which a restore cannot replace");
  }
  return {};
}

Status decide_restore(const posix::DataDirectory& directory) {
  const Result<bool> is_other = path_exists(directory.other_staged_path());
  if (!is_other.ok()) return is_other.status();
  const Status renamed = storage::rename_path(
      is_other.value() ? directory.other_staged_path() : directory.staged_path(),
      directory.decided_path());
  return renamed.ok() ? storage::sync_folder(directory.path()) : renamed;
}

// The old store has the mark, and the new one comes last. So a start sees the mark in between.
Result<bool> swap_in_restored(const posix::DataDirectory& directory) {
  const std::string decided = directory.decided_path();
  Result<bool> is_due = path_exists(decided + "/store");
  if (!is_due.ok() || !is_due.value()) return is_due;
  const Result<bool> is_log_due = path_exists(decided + "/log");
  if (!is_log_due.ok()) return is_log_due.status();
  std::vector<std::string> old_paths = {own_copy_path_of(directory),
                                        directory.received_state_path(),
                                        directory.sent_state_path(),
                                        directory.next_store_path(),
                                        storage::damaged_path(state_folders_of(directory)),
                                        directory.store_path()};
  if (is_log_due.value()) old_paths.push_back(directory.log_path());
  // The last start may have ended before it has synced the decision.
  Status status = storage::sync_folder(directory.path());
  if (status.ok()) status = storage::make_folder(decided + "/old");
  for (const std::string& path : old_paths) {
    if (status.ok()) status = move_away(path, decided + "/old");
  }
  if (status.ok()) status = move_into(decided + "/log", directory.path());
  if (status.ok()) status = move_into(decided + "/store", directory.path());
  if (!status.ok()) return status.with_reason("cannot finish the restore: " + status.reason());
  return true;
}

Status remove_restore_folders(const posix::DataDirectory& directory) {
  const Result<bool> is_due = path_exists(directory.decided_path() + "/store");
  if (!is_due.ok() || is_due.value()) return is_due.status();
  Status status = storage::remove_own_files(directory.decided_path());
  if (status.ok()) status = storage::remove_own_files(directory.other_staged_path());
  if (!status.ok() || is_foreign(directory.staged_path())) return status;
  return storage::remove_own_files(directory.staged_path());
}

}  // namespace rkv::datadir
