#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/xdr.h"

namespace rkv::datadir {

// Why a replica has no state, and waits for that of another one. In the store as metadata "lost".
struct LostState {
  std::string reason;            // a line for a person
  std::vector<ReplicaId> equal;  // the replicas whose states are known to be right; none: any
  static void fields(auto& io, auto& it) {
    io(xdr::text(it.reason, kReasonSizeMax), xdr::list(it.equal, kReplicasMax));
  }
};

}  // namespace rkv::datadir
