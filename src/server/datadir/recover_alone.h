#pragma once

#include "base/log.h"
#include "base/status.h"
#include "server/datadir/data_options.h"

namespace rkv::datadir {

// rkvd --recover-alone: makes the replica in a data directory the only one of a new cluster, if its
// cluster has lost too many replicas. First prints what state and log hold. It refuses while
// another member may still serve, and asks on the terminal unless the options say yes. Until then
// it only reads. It makes the data directory the working directory.
//
// Writes that the replica has voted for stay, because they may have been acknowledged. They go into
// the state, which then jumps to a first revision (first_revision.h). The replica begins a new log,
// and forgets all other members.
//
// Fails with a reason for people. After a failure or a crash, the directory is unchanged, or it
// refuses every start until this function has been repeated.
Status recover_alone(const DataOptions& options, Logger& logger);

}  // namespace rkv::datadir
