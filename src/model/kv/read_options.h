#pragma once

#include "base/caller_probe.h"
#include "base/ids.h"
#include "base/time.h"

namespace rkv::kv {

// Which writes a read must see; kv_consistency in kv.x has the details.
enum class Consistency {
  kLinearizable,  // every write that was acknowledged before the call
  // At least every write up to ReadOptions::seen; never an older state than the one read there.
  // Needs replication paxos or redis.
  kSequential,
  kEventual,  // the current state of the replica
};

// How recent the state must be that a read sees; kv_read_options in kv.x.
struct ReadOptions {
  Consistency consistency = Consistency::kLinearizable;
  Position seen = 0;  // the highest position of any answer so far
  // kEventual: the read sees every write that was acknowledged at least this long ago. 0: no bound.
  Duration max_staleness;
  bool is_large = false;    // not on the wire: the results of a transaction have kLargeBounds
  CallerProbe caller = {};  // not on the wire: if it leaves, the read may end without a result
};

}  // namespace rkv::kv
