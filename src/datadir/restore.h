#pragma once

#include <string>

#include "base/ids.h"
#include "base/log.h"
#include "base/status.h"
#include "net/event_loop.h"
#include "storage/rocks_store.h"

namespace rkv::datadir {

// Metadata of a state that was restored: the hash of the dump, 16 bytes.
constexpr const char* kRestoredKey = "restored";

// Fills an empty store from a dump (`rkv dump`). All is durable on success. Each key gets version
// 1, and a position of its own, in the order of the dump. So replicas that are restored from one
// file have the same state at the same position. Runs turns of the loop. Returns the hash of the
// dump.
Result<std::string> restore(const std::string& file, storage::RocksStore& store,
                            net::EventLoop& loop, Logger& logger);

// The id of a cluster that is restored. It combines the id that the operator has given with the
// hash of the dump. So a replica that was restored from another file, or made without one, belongs
// to another cluster, and cannot mix its state with this one.
ClusterId restored_cluster(const ClusterId& given, const std::string& hash);

}  // namespace rkv::datadir
