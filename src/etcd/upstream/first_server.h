#pragma once

#include <string_view>

#include "client/core/results.h"

namespace rkv::etcd {

// Whether `status` comes from the server of this name, at any of its addresses. The client names a
// further one as "kv1:7411 (address 2)". An empty name stands for every server.
inline bool is_from_server(const client::ReplicaStatus& status, std::string_view name) {
  const std::string_view server = status.server;
  return name.empty() || server.substr(0, server.find(' ')) == name;
}

}  // namespace rkv::etcd
