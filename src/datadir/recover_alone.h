#pragma once

#include "base/status.h"
#include "datadir/data_options.h"

namespace rkv::datadir {

// rkvd --recover-alone: makes the replica in a data directory the only one of a new cluster, if its
// cluster has lost too many replicas. First prints what the directory holds, and asks on the
// terminal unless the options say yes. Writes that the replica has voted for stay, because they may
// have been acknowledged. Fails with a reason for people; then nothing was changed.
Status recover_alone(const DataOptions& options);

}  // namespace rkv::datadir
