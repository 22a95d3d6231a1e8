#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "model/cluster/member_list.h"

namespace rkv::members {

// The transactions that a lost member has coordinated, and that were in doubt.
struct EndedTransactions {
  std::size_t count = 0;
  std::vector<std::pair<std::string, bool>> first;  // keys, and whether they are committed
};

// How the replicas agree on a new member list: through the log of paxos (LogChanges), or in steps
// while no write is under way (ListChanges). PROTOCOL.txt has the rules. For one thread.
class Changes {
 public:
  virtual ~Changes() = default;

  // Slot 0: the members never changed.
  virtual const MembersAt& in_force() const = 0;
  // Whether that list would survive a crash.
  virtual bool is_on_disk() const = 0;
  // The newest list that counts for connections to other replicas, if it is newer than that one.
  virtual const MembersAt& newest_heard() const = 0;
  // Whether the list in force is known widely enough for the next change to begin.
  virtual bool is_finished() const = 0;

  // kInvalid if there is no leader that an operator could choose.
  virtual Status check_has_leader() const = 0;
  // kInvalid if a lost member needs no change of its own kind.
  virtual Status check_takes_lost() const = 0;
  // Why this replica cannot propose the list now.
  virtual Status check(const MemberList& next) const = 0;

  struct Proposal {
    MemberList next;
    ReplicaId lost;   // a member that never comes back
    ReplicaId moved;  // a member whose address changes
  };
  // On success the list is decided, and in force here. kUnavailable: nothing happened.
  using Done = std::move_only_function<void(const Status& status, const EndedTransactions& ended)>;
  virtual void propose(Proposal proposal, Done done) = 0;

  // For a removal of a lost member that is repeated: what this replica knows of its transactions.
  virtual EndedTransactions ended_of(ReplicaId lost) const = 0;

  // Call it after each turn of the replica.
  virtual void after_turn() = 0;
};

}  // namespace rkv::members
