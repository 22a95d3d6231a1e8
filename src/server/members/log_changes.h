#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "model/cluster/cluster.h"
#include "replication/admission/admission.h"
#include "replication/paxos/paxos.h"
#include "server/members/changes.h"
#include "server/replica/manager.h"
#include "server/transfer/peer_calls.h"
#include "store/cache/store.h"

namespace rkv::members {

// Changes of members under paxos. A list is one command in the log. If two replicas propose one at
// once, the second is void, and its caller gets a refusal that can be retried.
class LogChanges final : public Changes {
 public:
  struct Environment {
    const Cluster& cluster;
    const kv::Store& store;
    replica::Manager& manager;
    const paxos::Paxos& paxos;
    const admission::Admission& admission;
    const transfer::PeerCalls& peers;
    Logger& logger;
  };
  // Everything passed by reference must outlive the object.
  explicit LogChanges(const Environment& environment) : environment_(environment) {}

  const MembersAt& in_force() const override { return environment_.store.members(); }
  bool is_on_disk() const override { return environment_.store.durable() >= in_force().slot; }
  const MembersAt& newest_heard() const override { return environment_.admission.newest_members(); }
  bool is_finished() const override;
  Status check_has_leader() const override { return {}; }
  Status check_takes_lost() const override;
  // Fails unless a majority of the new voters is up. Without a leader, the same holds for the
  // present voters.
  Status check(const MemberList& next) const override;
  void propose(Proposal proposal, Done done) override;
  EndedTransactions ended_of(ReplicaId /*lost*/) const override { return {}; }
  // If this replica leads, gives their votes to new members that are up to date.
  void after_turn() override;

 private:
  std::vector<ReplicaId> present_voters() const;
  std::optional<std::string> too_many_down(const std::vector<ReplicaId>& voters) const;

  const Environment environment_;
  bool is_promoting_ = false;
};

}  // namespace rkv::members
