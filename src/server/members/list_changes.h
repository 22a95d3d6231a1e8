#pragma once

#include <optional>
#include <utility>

#include "server/members/change_sender.h"
#include "server/members/changes.h"
#include "server/members/list_driver.h"
#include "server/members/list_environment.h"
#include "server/members/list_keeper.h"
#include "server/members/newcomer.h"
#include "server/transfer/state_sender.h"

namespace rkv::members {

// Changes of members under replication 2pc and forward: puts driver, keeper, newcomer and the
// senders of the state together.
class ListChanges final : public Changes {
 public:
  explicit ListChanges(ListEnvironment environment);

  const MembersAt& in_force() const override { return keeper_.members(); }
  bool is_on_disk() const override { return true; }
  // The keeper writes down a list that it hears of, and only then does that list count.
  const MembersAt& newest_heard() const override { return in_force(); }
  bool is_finished() const override { return keeper_.is_finished(); }
  Status check_has_leader() const override;
  Status check_takes_lost() const override { return {}; }
  Status check(const MemberList& next) const override;
  void propose(Proposal proposal, Done done) override;
  EndedTransactions ended_of(ReplicaId lost) const override { return keeper_.ended_of(lost); }
  void after_turn() override;

  // For the calls of other replicas.
  transfer::StateSender& state_sender() { return state_sender_; }
  ChangeSender& change_sender() { return change_sender_; }
  ListDriver& driver() { return driver_; }
  // Null if this replica had its vote at its start.
  const Newcomer* newcomer() const { return newcomer_ ? &*newcomer_ : nullptr; }

 private:
  const ListEnvironment environment_;
  transfer::StateSender state_sender_;
  ChangeSender change_sender_;
  ListKeeper keeper_;
  ListDriver driver_;
  std::optional<Newcomer> newcomer_;
};

}  // namespace rkv::members
