#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "sim/invariants.h"
#include "sim/model.h"
#include "sim/violation.h"

namespace rkv::sim {

// Everything that must hold of forward. That is little: the writes have no common order, and
// replicas may differ. Checks that
// - a replica applies only writes of clients, once for each request to apply them, in an order of
//   its own, and changes its state accordingly;
// - a replica sends a write to others only when it has applied it durably;
// - the answer "ok" means that every replica has applied the write durably; "partly applied" means
//   that every replica has it that is not listed, and that the listed ones have not answered;
//   "nothing happened" means that it was not applied;
// - a read returns the last write of the key that this replica has applied, and that write is
//   durable.
//
// An attempt to write is identified by the address of its bytes in memory, which the replicas of a
// simulation share.
class ForwardInvariants final : public Invariants {
 public:
  using SavedOf = std::function<Position(ReplicaId replica)>;

  ForwardInvariants(std::size_t replicas, SavedOf saved_of, Violation& violation)
      : saved_of_(std::move(saved_of)), violation_(violation), replicas_(replicas) {
    for (std::uint32_t i = 1; i <= replicas; ++i) members_.push_back({i});
  }

  void sending(ReplicaId from, ReplicaId to, const protocol::Message& message) override;
  void process_started(ReplicaId replica, Position saved) override;
  void members_changed(const protocol::SetMembers& members, ReplicaId /*left*/) override {
    members_ = members.replicas;
  }
  void state_copied(ReplicaId to, ReplicaId from, Position position) override {
    of(to) = of(from);
    process_started(to, position);
  }
  void happens(ReplicaId replica, const protocol::Event& event, TimePoint now) override;
  void decides(ReplicaId replica, const protocol::Effect& effect, TimePoint now) override;
  void changes(ReplicaId replica, Position position,
               const std::vector<kv::Change>& changes) override;
  void write_answered(ReplicaId replica, const kv::Command& command,
                      const replica::WriteResult& result) override;
  void read_answered(ReplicaId replica, std::string_view key, const kv::Entry* entry,
                     Position position) override;

 private:
  using Try = const std::string*;
  struct Applied {
    SharedBytes command;
    Effect effect;
  };
  struct KeyAt {
    Position position = 0;
    KeyState state;
  };
  struct Replica {
    std::vector<Applied> applied;  // at position i + 1
    std::map<std::string, std::vector<KeyAt>, std::less<>> keys;
    std::map<Try, Position> first;  // position where an attempt was applied first
    // State of its process:
    std::map<protocol::ProposalId, SharedBytes> proposals;
    std::map<protocol::CallId, protocol::MessagePtr> calls;
    std::map<Try, std::set<ReplicaId>> answered;  // replicas that have answered, for each attempt
                                                  // that was sent
    std::deque<SharedBytes> told;  // to be applied by the event that is being processed
  };

  Replica& of(ReplicaId replica) { return replicas_[replica.value - 1]; }
  void applies(ReplicaId replica, const protocol::Apply& apply);
  void finishes(ReplicaId replica, const protocol::Finish& finish);
  void check_held(ReplicaId by, Try tried, const std::vector<ReplicaId>& missing);
  bool holds(ReplicaId replica, Try tried) const;
  void fail(std::string_view invariant, ReplicaId replica, const std::string& what);

  const SavedOf saved_of_;
  Violation& violation_;
  std::vector<Replica> replicas_;
  std::vector<ReplicaId> members_;
  // The writes of clients. They are kept, so that no other command gets the same address.
  std::set<SharedBytes> asked_;
};

}  // namespace rkv::sim
