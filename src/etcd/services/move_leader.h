#pragma once

#include <etcd.pb.h>

#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

// Maintenance.MoveLeader. As in etcd, the member that Status names must be the leader, and the
// answer comes when the target leads. The gateway must be an admin at rkvd. Ends the call.
void serve_move_leader(const UnaryCallPointer& call, const pb::MoveLeaderRequest& request);

}  // namespace rkv::etcd
