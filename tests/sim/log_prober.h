#pragma once

#include <memory>

#include "base/ids.h"
#include "replication/paxos/paxos_messages.h"
#include "server/replica/manager.h"
#include "sim/counters.h"
#include "sim/invariants.h"

namespace rkv::sim {

// Fetches the values that have left a replica's memory, and shows the answers to the invariants.
// Lagging replicas alone would seldom ask a replica for just those slots in which it was outvoted.
class LogProber {
 public:
  // `counters` must outlive the object.
  LogProber(ReplicaId self, Counters& counters) : self_(self), counters_(counters) {}

  // Call it after each turn. `invariants` and this object must outlive the manager.
  void probe(replica::Manager& manager, Position truncated, Invariants& invariants) {
    if (!asking_.expired() || truncated < probed_ + kSlotsAtOnce) return;
    const auto fetch = std::make_shared<paxos::Fetch>(paxos::FetchFields{probed_ + 1});
    asking_ = fetch;
    manager.peer_request(
        self_, fetch, [this, fetch, truncated, &invariants](const protocol::MessagePtr& answer) {
          invariants.answering(self_, self_, *fetch, *answer);
          const auto& fetched = paxos::as<paxos::Fetched>(*answer);
          counters_.values_read_back += fetched.values.size();
          probed_ = fetched.values.empty() ? truncated : probed_ + fetched.values.size();
        });
  }

 private:
  static constexpr Position kSlotsAtOnce = 50;

  const ReplicaId self_;
  Counters& counters_;
  Position probed_ = 0;
  std::weak_ptr<const paxos::Fetch> asking_;  // expires with the answer, or with the process
};

}  // namespace rkv::sim
