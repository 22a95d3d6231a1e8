#include "rkv/bulk/backup_folder.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <set>
#include <vector>

#include "base/byte_size.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/thresholds.h"
#include "formats/backup/backup_file.h"
#include "formats/input/input_file.h"
#include "rkv/bulk/backup_choice.h"
#include "rkv/bulk/dump_file.h"
#include "rkv/io/output.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {
namespace {

using BackupPaths = std::set<std::filesystem::path>;

// The regular files that have the name of a backup, followed by `ending`.
Result<BackupPaths> backups_in(const std::filesystem::path& folder, const std::string& ending) {
  const std::string pattern = "rkv-########-######.dump.zst" + ending;
  const auto fits = [](char wanted, char found) {
    return wanted == '#' ? found >= '0' && found <= '9' : found == wanted;
  };
  BackupPaths paths;
  std::error_code error;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end;
       it.increment(error)) {
    std::error_code gone;
    if (std::ranges::equal(pattern, it->path().filename().string(), fits) &&
        is_regular_file(it->symlink_status(gone))) {
      paths.insert(it->path());
    }
  }
  if (error) return system_failure(folder.string(), error.value());
  return paths;
}

// Fails if the system refuses to read the file, whatever is in it.
Status check_can_read(const std::filesystem::path& path) {
  const auto file = input::InputFile::open(path);
  char first = 0;
  return file.ok() ? file.value()->read(&first, 1).status() : file.status();
}

BackupHead head_of(const std::filesystem::path& path) {
  const auto opened = backup::BackupFile::open(path, {path.parent_path()});
  if (!opened.ok()) return {};
  const backup::BackupFile& file = *opened.value();
  return {file.cluster(), file.contents().revision, file.begins_with_key()};
}

}  // namespace

Result<std::string> prepare_backup_folder(const std::string& folder) {
  const Result<BackupPaths> parts = backups_in(folder, ".part");
  if (!parts.ok()) return Status::invalid("--keep needs a folder: " + parts.status().reason());
  for (std::filesystem::path part : parts.value()) {
    // A backup that still runs has a lock on its part.
    DumpFile abandoned(part.replace_extension().string());
    if (abandoned.create().ok()) abandoned.discard();
  }
  const std::string name =
      fmt::format("rkv-{:%Y%m%d-%H%M%S}.dump.zst", fmt::gmtime(std::time(nullptr)));
  return (std::filesystem::path(folder) / name).string();
}

// The margin is for the replica's log, and for writes that it has not saved yet.
Status check_room_for_backup(const std::string& folder, std::uint64_t bytes,
                             std::uint64_t state_bytes) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(folder, error);
  const std::uint64_t reserve = disk_reserve_for(state_bytes) + kDiskReserve;
  if (error || space.capacity == 0 || space.available >= reserve + bytes) return {};
  return Status::internal(fmt::format(
      "{}: the backup would leave less than {} of this disk, which a replica may need: remove old "
      "backups and lower --keep, or take a folder on another disk",
      printable(folder, 300), size_text(reserve)));
}

Status remove_old_backups(const std::string& fresh, std::uint64_t count) {
  Result<BackupPaths> found = backups_in(std::filesystem::path(fresh).parent_path(), "");
  if (!found.ok()) return found.status();
  BackupPaths& others = found.value();
  others.erase(fresh);  // its name is not the latest if the clock was set back
  std::vector<std::filesystem::path> paths = {fresh};
  for (auto each = others.rbegin(); each != others.rend(); ++each) {
    if (const Status read = check_can_read(*each); read.ok()) {
      paths.push_back(*each);
    } else {
      write_error("dump: warning: " + read.reason() + "; it stays, because it may have keys");
    }
  }
  std::vector<BackupHead> heads(paths.size());
  std::ranges::transform(paths, heads.begin(), head_of);
  if (!heads.front().has_keys && std::ranges::any_of(heads, &BackupHead::has_keys)) {
    write_error("dump: warning: this backup has no keys, so it displaces none that has some");
  }
  const std::vector<BackupFate> fates = choose_backups(heads, count);
  Status status;
  for (std::size_t i = 0; i < paths.size(); ++i) {
    if (fates[i] == BackupFate::kLastOfCluster) {
      write_error(fmt::format("dump: {} stays: it is the newest backup of the earlier cluster {}",
                              printable(paths[i].string(), 300), printable(heads[i].cluster)));
    }
    std::error_code error;
    if (fates[i] == BackupFate::kRemoved) std::filesystem::remove(paths[i], error);
    if (error) status = system_failure(paths[i].string(), error.value());
  }
  return status;
}

}  // namespace rkv::cli
