#pragma once

#include <kv.h>

#include <functional>
#include <string>
#include <utility>

#include "base/function_ref.h"
#include "base/ids.h"
#include "base/member_list.h"
#include "base/status.h"
#include "base/unique_function.h"
#include "kv/store.h"
#include "members/list_driver.h"
#include "members/list_keeper.h"
#include "paxos/paxos.h"
#include "peers/meetings.h"
#include "peers/peers.h"
#include "rpc/reply.h"
#include "service/client_call.h"

namespace rkv::service {

// MEMBERS, CHANGE_MEMBERS and JOIN. Each change is a whole new member list. Any replica may make
// one. Under paxos it is one command in the log, and if two replicas make one at once, the second
// is void and its caller gets a refusal that can be retried. Under 2pc and forward see
// list_driver.h.
//
// A new replica comes in by three changes. CHANGE_MEMBERS names its address, JOIN adds its disk,
// and when it has nearly everything, the leader or the driver gives it its vote. For the loop's
// thread.
class MemberService {
 public:
  // Everything passed by reference must outlive the service.
  MemberService(const ClientContext& context, const kv::Store& store, const peers::Peers& peers,
                const peers::Meetings& meetings);
  // One of these must be called, as the replication protocol wants it.
  void use(const paxos::Paxos& paxos) { paxos_ = &paxos; }
  void use(const members::ListKeeper& keeper, members::ListDriver& driver) {
    keeper_ = &keeper;
    driver_ = &driver;
  }

  // For a replica that is alone and has no port for others yet: `check` says why it cannot have one
  // at this address.
  void check_own_address(std::function<Status(const ReplicaAddress& own)> check) {
    check_own_address_ = std::move(check);
  }

  void members(rpc::Reply<kv_members_result> reply) const;
  void change(const kv_change_members_args& args, rpc::Reply<kv_change_members_result> reply);
  void join(const kv_join_args& args, rpc::Reply<kv_join_result> reply);

  // If this replica leads, gives their votes to new members that are up to date. Call it after each
  // turn.
  void promote();

 private:
  using Done = UniqueFunction<void(const Status& status)>;

  // The present list, as a basis for the next one. Before the first change it consists of the
  // replicas file and their disks.
  Result<MemberList> present() const;
  bool is_finished() const;
  const MembersAt& in_force() const;
  // Refuses a list whose voters that can be reached are no majority.
  Status check_majority(const MemberList& list) const;
  // Why no change can begin now.
  Status check_may_change() const;
  // Changes `list`, and sets `id` to the member that the change is about. False: the list is as
  // wanted already.
  using MakeChange = FunctionRef<Result<bool>(MemberList& list, ReplicaId& id)>;
  using Changed = UniqueFunction<void(const Status& status, ReplicaId id,
                                      const members::ListDriver::Ended& transactions)>;
  // Members that need not answer, for the driver.
  struct Concerned {
    ReplicaId lost;
    ReplicaId moved;
  };
  // Makes a change of the present list, if it is allowed now.
  void change_list(MakeChange make, const Concerned& concerned, Changed done);
  Status check_own_part(const MemberList& list) const;
  // `done` runs when the new list is in force, or is refused.
  void propose(MemberList list, Done done);

  const ClientContext& context_;
  const kv::Store& store_;
  const peers::Peers& peers_;
  const peers::Meetings& meetings_;
  const paxos::Paxos* paxos_ = nullptr;
  const members::ListKeeper* keeper_ = nullptr;  // both null under paxos
  members::ListDriver* driver_ = nullptr;
  std::function<Status(const ReplicaAddress& own)> check_own_address_;
  bool is_promoting_ = false;
};

}  // namespace rkv::service
