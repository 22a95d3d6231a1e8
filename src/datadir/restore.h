#pragma once

#include <string>

#include "base/ids.h"
#include "base/log.h"
#include "base/status.h"
#include "datadir/data_options.h"
#include "net/event_loop.h"
#include "storage/rocks_store.h"

namespace rkv::datadir {

// Metadata of a state that was restored: what restore() has returned.
constexpr const char* kRestoredKey = "restored";
// And where it came from: the hash of the dump's header in hexadecimal, a blank, and the argument
// of --restore as an absolute path, or "-".
constexpr const char* kRestoredFromKey = "restored_from";

// Fills an empty store from the file that the options name; "-" is standard input. All is durable
// on success. Keys and leases of etcd's snapshot stay as they are, below the first revision.
// Each key of a dump gets version 1, and a position of its own, in the order of the dump and from
// the first revision on (first_revision.h). So replicas of a cluster that are restored from one
// file, with the same options, have the same state at the same position. Runs turns of the loop.
// Meanwhile SIGTERM and SIGINT end the process. Returns 16 bytes that stand for the state: the hash
// of the file, combined with the first revision.
Result<std::string> restore(const DataOptions& options, storage::RocksStore& store,
                            net::EventLoop& loop, Logger& logger);

// For a start with --restore on a directory that has a replica. Succeeds if a restore from a file
// of that name has made the replica, so that the option may stay; the file need not exist any more.
// Changes nothing. Logs a warning if the file is another dump by now.
Status check_restored_before(const DataOptions& options, storage::RocksStore& store,
                             Logger& logger);

// The id of a cluster that is restored. It combines the id that the operator has given with the
// result of restore(). So a replica that was restored from another file, at another revision, or
// not at all, belongs to another cluster, and cannot mix its state with this one.
ClusterId restored_cluster(const ClusterId& given, const std::string& hash);

}  // namespace rkv::datadir
