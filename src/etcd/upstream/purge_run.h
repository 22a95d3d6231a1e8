#pragma once

#include "etcd/upstream/unary_call.h"
#include "model/kv/purge.h"

namespace rkv::etcd {

// Begins a purge at each replica, for a physical Compact or a Defragment. Answers the call with a
// header of `revision` when all are done, or in time for its deadline: the replicas go on by
// themselves. The call succeeds even if a replica is down, too old or refuses. The log then names
// that replica.
void purge_and_answer(const UnaryCallPointer& call, const kv::Purge& purge, Position revision);

}  // namespace rkv::etcd
