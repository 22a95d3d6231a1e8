#pragma once

#include <optional>

#include "base/ids.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "model/cluster/cluster.h"

namespace rkv::datadir {

// The replica of a data directory, as far as --name is concerned.
struct StoredReplica {
  ReplicaId id;
  Replication replication = Replication::kPaxos;
  // Its address in the newest member list, or else in the replicas file. None: it was removed, or
  // it is a single replica without a list.
  std::optional<ReplicaAddress> row;
  // It is a single replica without a list, and neither --init nor --recover-alone has made it.
  bool is_stray = false;
};

// Whether that replica may start with this --name. kInvalid, with a reason that follows the name of
// the directory. Pure.
Status check_name(const ReplicaAddress& name, const StoredReplica& stored);

}  // namespace rkv::datadir
