#pragma once

#include <vector>

#include "base/ids.h"
#include "client/core/server.h"

namespace rkv::client {

// The cluster that a client means. Clients of one thread and one target may share it.
struct KnownCluster {
  ClusterId id;                // all 0: none yet
  std::vector<Server> learnt;  // its members other than the servers that were given
};

}  // namespace rkv::client
