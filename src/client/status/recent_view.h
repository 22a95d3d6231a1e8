#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/json.h"
#include "base/recent.h"

namespace rkv::client {

// The gateways and the events that the replicas of a cluster have seen, as `rkv status` and the
// status page show them. Pure.
struct RecentView {
  struct Event {
    Happening happening;
    std::vector<std::uint32_t> replicas;  // that have reported it, at about the same time
  };
  std::vector<SeenGateway> gateways;  // each with its last call at any replica
  std::vector<Event> events;          // the oldest first

  static RecentView of(const std::map<ReplicaId, Recent>& by_replica);
  // A sentence, without its full stop, if a gateway is silent; else empty.
  std::string gateway_warning() const;
  // Both are lists; rkvd(8) has their fields.
  Json gateways_json() const;
  Json events_json() const;
};

}  // namespace rkv::client
