#pragma once

#include <string_view>

#include "client/core/results.h"

namespace rkv::etcd {

// Whether the replica that has answered STATUS sees this peer down. A member that is yet to join is
// no peer. A replica that does not serve also calls the peers down that it reaches.
inline bool is_seen_down(const client::PeerStatus& peer) {
  return !peer.up && !peer.reason.starts_with("this replica does not serve");
}

// Whether `status` comes from the server of this name, at any of its addresses. The client names a
// further one as "kv1:7411 (address 2)". An empty name stands for every server.
inline bool is_from_server(const client::ReplicaStatus& status, std::string_view name) {
  const std::string_view server = status.server;
  return name.empty() || server.substr(0, server.find(' ')) == name;
}

}  // namespace rkv::etcd
