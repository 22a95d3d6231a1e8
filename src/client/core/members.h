#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/replicas_config.h"
#include "model/cluster/member_list.h"

namespace rkv::client {

// The answer to MEMBERS; see kv_members_ok in kv.x.
struct Members {
  Position slot = 0;      // of this list; 0: it is from the replicas file
  bool finished = false;  // a majority of these members knows the list
  MemberList list;
  ReplicaId leader;  // 0: there is none
};

// A change of the member list; see kv_change_members_args in kv.x.
struct MemberChange {
  enum class Kind { kAdd, kRemove, kMove, kLead };
  Kind kind = Kind::kAdd;
  // The member to remove or to move. kAdd: the one that the new replica replaces; 0: none. kLead:
  // the next leader; 0: any other one than now.
  ReplicaId id;
  ReplicaAddress address;  // for kAdd and kMove; its id is not used
  // The member to remove or to replace is off, and never comes back. Under 2pc and forward only.
  bool is_lost = false;
};

// The answer to CHANGE_MEMBERS.
struct ChangedMembers {
  // A transaction that a lost member has coordinated, and that was in doubt.
  struct Ended {
    std::string key;  // the first one that it writes
    bool committed = false;
  };
  ReplicaId id;                   // of the member that was added, removed or moved, or leads
  Position slot = 0;              // of the new list
  std::size_t in_doubt = 0;       // how many transactions have ended by this change
  std::vector<Ended> ended = {};  // the first of them
};

}  // namespace rkv::client
