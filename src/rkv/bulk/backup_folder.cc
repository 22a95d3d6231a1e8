#include "rkv/bulk/backup_folder.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <set>

#include "rkv/bulk/dump_file.h"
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

Status remove_old_backups(const std::string& fresh, std::uint64_t count) {
  Result<BackupPaths> found = backups_in(std::filesystem::path(fresh).parent_path(), "");
  if (!found.ok()) return found.status();
  BackupPaths& others = found.value();
  others.erase(fresh);  // its name is not the latest if the clock was set back
  Status status;
  for (; !others.empty() && others.size() >= count; others.erase(others.begin())) {
    std::error_code error;
    std::filesystem::remove(*others.begin(), error);
    if (error) status = system_failure(others.begin()->string(), error.value());
  }
  return status;
}

}  // namespace rkv::cli
