#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"

// The folder of `rkv backup --keep`. Its backups are named rkv-YYYYMMDD-HHMMSS.dump.zst, by UTC.

namespace rkv::cli {

// Returns the path for a backup of this moment. Removes the parts that killed backups have left.
Result<std::string> prepare_backup_folder(const std::string& folder);

// Fails, with the remedy, if these further bytes would take the reserve of the folder's disk. A
// replica with a state of this size may have its data there.
Status check_room_for_backup(const std::string& folder, std::uint64_t bytes,
                             std::uint64_t state_bytes);

// Removes backups in the folder of `fresh`, by the rules of backup_choice.h. `fresh` counts as the
// newest. A file that cannot be read stays. Says on standard error which ones stay beyond `count`.
Status remove_old_backups(const std::string& fresh, std::uint64_t count);

}  // namespace rkv::cli
