#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/ids.h"
#include "client/core/results.h"

namespace rkv::etcd {

// What the probes of a gateway have found, for its metrics. The answers may come from any replica,
// so no figure is a count of one replica, and none goes back with a replica that lags. A figure is
// empty until it is known. Pure.
struct ClusterFigures {
  // `is_first`: the answer is of the gateway's first server.
  void on_status(const client::ReplicaStatus& status, bool is_first);

  bool first_leads = false;
  // Of the last leader's ballot. It rises with each election, and is the same at all gateways.
  std::optional<std::uint64_t> round;
  Position applied = 0;  // of the next two
  std::optional<std::uint64_t> size_bytes;
  std::optional<std::uint64_t> size_limit_bytes;  // also empty if there is no limit
  // For each member of the last answer: the probes that have found it down.
  std::map<ReplicaId, std::uint64_t> times_down;
};

}  // namespace rkv::etcd
