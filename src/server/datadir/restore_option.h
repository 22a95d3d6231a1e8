#pragma once

#include <string>

#include "base/status.h"
#include "server/datadir/data_options.h"
#include "server/datadir/replica_files.h"

namespace rkv::datadir {

// rkvd --restore, which makes a new replica and never replaces data.

// Fills the empty store from the file (state_builder.h), and gives the identity its cluster and its
// level. The cluster's id combines the given one with the file's hash and the first revision. So a
// replica from another file, at another revision, or without a restore belongs to another cluster.
// The store is durable on success. Runs turns of the loop. Meanwhile SIGTERM and SIGINT end the
// process.
Status restore_from_option(const DataOptions& options, ReplicaFiles& files);

// For --check: reads the file, and fails if it cannot make a replica. Returns false for a pipe,
// which it leaves unread.
Result<bool> check_restore_file(const DataOptions& options, Logger& logger);

// A warning if --restore-revision is the clock's revision of an earlier time; else empty.
std::string warning_of_old_revision(const DataOptions& options);

// For a start with --restore on a directory that has a replica. Succeeds if a file of that name has
// made the replica, so that the option may stay; the file need not exist any more. Returns a
// warning if it is another file by now, or a pipe; else an empty text. It reads a file that has
// changed.
Result<std::string> check_restored_before(const DataOptions& options, ReplicaFiles& files);

}  // namespace rkv::datadir
