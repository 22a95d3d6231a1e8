#pragma once

#include <vector>

#include "base/env/peer_state.h"
#include "base/ids.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "model/cluster/member_list.h"

namespace rkv::members {

// What a member decides when a host with --name and an empty data directory sends JOIN.
// server/joining/PROTOCOL.txt has the rules. Pure. No refusal is final: the host asks again.

struct NamedJoin {
  ReplicaAddress name;  // without an id
  DiskId disk;          // that the host will have
  // What members have told the host just before this call: their cluster, and the newest list.
  ClusterId cluster;
  Position slot = 0;
};

// What the member has found out about the caller.
struct JoinEvidence {
  enum class Certificate { kNone, kOfName, kOfOtherName };  // its peer certificate
  Certificate certificate = Certificate::kNone;
  bool needs_certificate = false;  // the member requires TLS
  bool takes_any_address = false;  // --peer-any-address
  bool name_leads_to_caller = false;
  // The member has --name, and an address of its --join is one of the name, with the same port.
  bool is_listed = false;
  ReplicaId alias;  // a member of another name at such an address; none: there is none
};

// The refusal of a host that is not listed, and that no admin has added.
Status refuse_unlisted();

// Gives the host a row with its disk, as the functions of member_edits.h change a list. The row is
// the one that has this disk or none yet, or else a new one. A new row replaces that of the same
// name, if that member is down. Sets `id` to the number of the row. `list.after` is the slot of the
// list.
Result<bool> join_by_name(const NamedJoin& join, const JoinEvidence& evidence,
                          const std::vector<env::PeerState>& peers, MemberList& list,
                          ReplicaId& id);

}  // namespace rkv::members
