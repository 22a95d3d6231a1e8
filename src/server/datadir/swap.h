#pragma once

#include "base/status.h"
#include "os/posix/data_directory.h"

namespace rkv::datadir {

// The folders of `rkv restore` in a data directory: src/replication/restore/PROTOCOL.txt. Each call
// blocks on the disk, and a crash may come at any point.

// kInvalid if the store or the log is a link or a mount point. A swap would fail on the second, and
// would silently move the data of the first to another disk.
Status check_can_swap(const posix::DataDirectory& directory);
// The same for the store alone, with the remedy. Each start checks this, because a state transfer
// and a repair replace the store too.
Status check_store_is_inside(const posix::DataDirectory& directory);

// Where to build the new replica, after remove_restore_folders().
std::string free_staged_path(const posix::DataDirectory& directory);

// Renames the staged replica. On success the decision is durable.
Status decide_restore(const posix::DataDirectory& directory);

// Puts a decided replica in the place of the present one, whose files must be closed. Returns
// whether there was one. A start calls this first.
Result<bool> swap_in_restored(const posix::DataDirectory& directory);

// Removes a staged replica, and the old files of a swap. Never those of an unfinished swap.
Status remove_restore_folders(const posix::DataDirectory& directory);

}  // namespace rkv::datadir
