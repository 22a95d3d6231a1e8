#pragma once

#include <vector>

#include "base/env/peer_state.h"
#include "base/ids.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "model/cluster/member_list.h"

namespace rkv::members {

// The changes of a member list that people ask for. Each changes `list`, and returns false if it is
// as wanted already: so a command may be repeated. Fails with a reason for people. `peers` are the
// other replicas, as this one sees them.

// A replica may join at this address. `replaces`: the member that leaves when the new one gets its
// vote, or none. If that one has no vote yet, it leaves at once, and the new one takes over the
// member that it was to replace. Sets `id` to the number of the new replica.
Result<bool> add_member(const ReplicaAddress& address, ReplicaId replaces,
                        const std::vector<env::PeerState>& peers, MemberList& list, ReplicaId& id);
// The same for a lost member, which leaves at once: until then the others could not write.
Result<bool> replace_lost(ReplicaId lost, const ReplicaAddress& address,
                          const std::vector<env::PeerState>& peers, MemberList& list,
                          ReplicaId& id);
Result<bool> remove_member(ReplicaId id, MemberList& list);
Result<bool> move_member(ReplicaId id, const ReplicaAddress& address, MemberList& list);
// `present` leads now. Without an id, the first other one that votes and is up will lead.
Result<bool> let_lead(ReplicaId present, const std::vector<env::PeerState>& peers, MemberList& list,
                      ReplicaId& id);
// A member joins with this disk: the one with this id; none: the only one that is to join. Sets
// `joined` to its number.
Result<bool> join_member(ReplicaId id, const DiskId& disk, MemberList& list, ReplicaId& joined);

// False for this replica itself, and for one that is not among `peers` yet.
bool is_down(ReplicaId id, const std::vector<env::PeerState>& peers);

// The list in which a member has its vote. The one that it replaces is gone.
MemberList with_vote(MemberList list, ReplicaId id);

}  // namespace rkv::members
