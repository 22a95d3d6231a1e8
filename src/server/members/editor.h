#pragma once

#include <absl/functional/function_ref.h>

#include <functional>
#include <memory>
#include <utility>

#include "base/replicas_config.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "model/cluster/member_list.h"
#include "replication/admission/admission.h"
#include "server/members/changes.h"
#include "server/members/named_join.h"
#include "server/replica/manager.h"
#include "server/transfer/peer_calls.h"

namespace rkv::members {

// A change of members that an operator asks for; kv_member_change_kind in kv.x has the details.
struct Edit {
  // A client may send other values, which are refused.
  enum class Kind { kAdd = 1, kRemove, kMove, kLead, kRemoveLost, kReplaceLost };
  Kind kind = Kind::kAdd;
  ReplicaId id;
  // Of kAdd, kMove and kReplaceLost; or why the client's address is of no use.
  Result<ReplicaAddress> address = Status::invalid("the address has no host");

  bool is_of_lost() const { return kind == Kind::kRemoveLost || kind == Kind::kReplaceLost; }
};

// Makes a whole new member list of each request, and has the replicas agree on it. Any replica may
// do so. A new replica comes in by three changes: change() names its address, join() adds its disk,
// and Changes gives it its vote when it has nearly everything. For one thread.
class Editor {
 public:
  struct Environment {
    const Cluster& cluster;
    Changes& changes;
    const replica::Manager& manager;
    const admission::Admission& admission;
    transfer::PeerCalls& peers;
    // Says why this replica cannot listen for others at an address.
    std::function<Status(const ReplicaAddress& own)> check_own_address;
  };
  // Everything passed by reference must outlive the object.
  explicit Editor(Environment environment) : environment_(std::move(environment)) {}

  // The present list, as a basis for the next one: `after` is its own slot. Before the first change
  // it consists of the replicas file and their disks. A replica that is down and has never shown
  // its disk gets one that no directory has.
  Result<MemberList> present() const;
  // Whether the next change may begin.
  bool is_finished() const { return slot() == 0 || environment_.changes.is_finished(); }
  Position slot() const { return environment_.changes.in_force().slot; }

  // `id` is the member that the change is about. A list that is as wanted already is a success, so
  // a request may be repeated. `done` runs once, perhaps before the call returns.
  using Done = std::move_only_function<void(const Status& status, ReplicaId id,
                                            const EndedTransactions& ended)>;
  void change(const Edit& edit, Done done);
  // See join_member().
  void join(ReplicaId id, const DiskId& disk, Done done);
  // The member that such a join() would be about, or why it would fail.
  Result<ReplicaAddress> member_to_join(ReplicaId id, const DiskId& disk) const;
  // See join_by_name(). It also refuses a call for another cluster.
  void join(const NamedJoin& join, const JoinEvidence& evidence, Done done);
  // Makes present() the first list, unless there is one. A single replica gets this name in it.
  void write_first_list(const ReplicaAddress& name, Done done);

 private:
  Status check_disks_known(ReplicaId leaving) const;
  bool needs_probe(const Edit& edit) const;
  void make(const Edit& edit, Done done);
  // Changes `list`, and sets `id`. False: the list is as wanted already.
  using MakeChange = absl::FunctionRef<Result<bool>(MemberList& list, ReplicaId& id)>;
  Result<bool> apply(const Edit& edit, MemberList& list, ReplicaId& id) const;
  Status check(const MemberList& next) const;
  void propose(MakeChange make_change, Changes::Proposal proposal, Done done);

  const Environment environment_;
  // Callbacks hold this weakly: none runs after the object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::members
