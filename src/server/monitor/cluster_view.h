#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/recent.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/cluster_verdict.h"
#include "model/cluster/cluster.h"
#include "server/monitor/past.h"
#include "server/wire/peer_messages.h"

namespace rkv::monitor {

// What one replica has answered to REPORT, or why it has not.
struct Surveyed {
  ReplicaAddress address;
  Result<wire::Report> report = Status::unavailable("no answer");
  Duration down_for = {};  // 0: it is up, or was a moment ago
  std::optional<Recent> recent = {};
  Notes notes = {};
};

// A round of questions to all replicas.
struct Survey {
  std::vector<Surveyed> replicas;  // by their ids
  Status read;                     // of a linearizable read at this replica
  // The highest slot that was chosen at least a second ago; 0: it is not known. The answers come at
  // different moments, so only a replica below this slot really lags.
  Position chosen_earlier = 0;
};

// What the status page shows. Pure. The survey is added to `past`.
struct ClusterView {
  std::string json;  // rkvd(8) has its fields
  Position chosen = 0;
};
ClusterView view_of(const Cluster& cluster, const Survey& survey, Past& past, TimePoint now);

}  // namespace rkv::monitor
