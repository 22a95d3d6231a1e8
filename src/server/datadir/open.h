#pragma once

#include <memory>
#include <vector>

#include "base/log.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "os/net/event_loop.h"
#include "server/datadir/data_options.h"
#include "server/datadir/replica_data.h"

namespace rkv::datadir {

// Opens the replica in the working directory, or creates it if the options say so, and counts the
// start. Fails with a reason for people; then nothing was changed, but a failed creation may have
// left files behind. Runs turns of the loop. `loop` and `logger` must outlive the result.
// `replicas` are those of the replicas file, and `fits` says whether this replica is in it. They
// count as long as the members of the cluster never changed. A directory that knows other
// replicas is then refused. A bare file that gives a known host another id is always refused.
Result<std::unique_ptr<ReplicaData>> open_replica(const DataOptions& options,
                                                  const std::vector<ReplicaAddress>& replicas,
                                                  const Status& fits, net::EventLoop& loop,
                                                  Logger& logger);

}  // namespace rkv::datadir
