#pragma once

#include <string>

#include "base/ids.h"

namespace rkv {

// The question of a host with --name and an empty data directory to a host of its --join: GREET in
// kv.x. A name here is HOST:PORT, with the client port.
struct Greeting {
  std::string founder;  // the caller's name, if --init has told it to found a cluster; else empty
};

// The answer.
struct HostStanding {
  enum class Kind {
    kEmpty = 1,  // it has no replica
    kFounding,   // the same, but it is about to found a cluster
    kReplica,    // it has a replica, whether that serves or not
  };
  Kind kind = Kind::kEmpty;
  // Of a host without a replica. The disk is the one that it will have; each start draws another.
  std::string name;
  DiskId disk;
  // Of a replica.
  ClusterId cluster;
  Position slot = 0;  // of its member list in force; 0: the members never changed
};

}  // namespace rkv
