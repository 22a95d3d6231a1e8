#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"

// The folder of `rkv backup --keep`. Its backups are named rkv-YYYYMMDD-HHMMSS.dump.zst, by UTC.

namespace rkv::cli {

// Returns the path for a backup of this moment. Removes the parts that killed backups have left.
Result<std::string> prepare_backup_folder(const std::string& folder);

// Leaves `count` backups in the folder of `fresh`: that one, and the others with the latest names.
Status remove_old_backups(const std::string& fresh, std::uint64_t count);

}  // namespace rkv::cli
