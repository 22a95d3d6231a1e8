#pragma once

#include <string>
#include <vector>

#include "base/replicas_config.h"
#include "model/cluster/lineage.h"
#include "rpc/channel.h"

namespace rkv::peers {

// What a call to the client port of a member has shown.
struct MemberFinding {
  ReplicaAddress member;
  // The port is open, and has not shown that it is harmless. It may demand TLS, deny the call, or
  // be silent.
  bool may_serve = false;
  std::string text;  // for people: "it serves this cluster"
};

// Asks all members at once whether they may still serve the cluster `own`, or the cluster that a
// restore has made of it. Only the ids of `own` count. With `tls`, it asks again where a plain call
// has left that open. It blocks for a few seconds at most.
std::vector<MemberFinding> find_running_members(const Lineage& own,
                                                const std::vector<ReplicaAddress>& members,
                                                const rpc::ChannelTls& tls);

}  // namespace rkv::peers
