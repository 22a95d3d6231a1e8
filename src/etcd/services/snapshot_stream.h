#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "etcd/services/server_stream.h"
#include "etcd/upstream/environment.h"

namespace rkv::etcd {

// What the snapshots of a gateway share. One is made at a time.
struct SnapshotSlot {
  Environment& environment;
  std::string spool_dir;
  bool is_taken = false;
  std::uint64_t sent = 0;                                      // whole and current snapshots
  std::unique_ptr<Worker> worker = environment.make_worker();  // for all work on the spool
};

// Maintenance.Snapshot: reads all keys at one revision, and then sends the file as the client reads
// it. If its first linearizable read fails, it takes the state of one replica. `slot` must outlive
// the stream.
std::shared_ptr<Stream> open_snapshot(StreamParts parts, SnapshotSlot& slot);

}  // namespace rkv::etcd
