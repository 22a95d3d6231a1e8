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

// Fills an empty store from the dump (`rkv dump`) that the options name. All is durable on success.
// Each key gets version 1, and a position of its own, in the order of the dump and from the first
// revision on (first_revision.h). So replicas of a cluster that are restored from one file, with
// the same options, have the same state at the same position. Runs turns of the loop. Meanwhile
// SIGTERM and SIGINT end the process.
// Returns 16 bytes that stand for the state: the hash of the dump, combined with the first
// revision.
Result<std::string> restore(const DataOptions& options, storage::RocksStore& store,
                            net::EventLoop& loop, Logger& logger);

// The id of a cluster that is restored. It combines the id that the operator has given with the
// result of restore(). So a replica that was restored from another file, at another revision, or
// not at all, belongs to another cluster, and cannot mix its state with this one.
ClusterId restored_cluster(const ClusterId& given, const std::string& hash);

}  // namespace rkv::datadir
