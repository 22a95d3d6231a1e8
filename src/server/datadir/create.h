#pragma once

#include "base/status.h"
#include "server/datadir/data_options.h"
#include "server/datadir/replica_files.h"

namespace rkv::datadir {

// Makes an empty directory that of a new replica: of a new cluster, of the cluster that --join
// names, or from the dump that --restore names. On success all is durable, and store and log are
// open. A failure has a reason for people, and may leave files behind that the next attempt
// removes. Runs turns of the loop.
Status create_replica(const DataOptions& options, ReplicaFiles& files);

// Makes the folder of the log, which must have no files, and writes a first batch. An empty log is
// then known to be a lost one. On success the log is open. Runs turns of the loop.
Status begin_log(ReplicaFiles& files);

}  // namespace rkv::datadir
