#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/xdr.h"
#include "model/cluster/member_list.h"
#include "server/datadir/identity.h"
#include "server/datadir/replica_files.h"

namespace rkv::datadir {

// Why a replica has no state, and waits for that of another one. In the store as metadata "lost".
struct LostState {
  std::string reason;            // a line for a person
  std::vector<ReplicaId> equal;  // the replicas whose states are known to be right; none: any
  static void fields(auto& io, auto& it) {
    io(xdr::text(it.reason, kReasonSizeMax), xdr::list(it.equal, kReplicasMax));
  }
};

// Notes that the state is wrong. `done` runs when this is durable; the next start has no state.
void lose_state(ReplicaFiles& files, const LostState& lost, std::function<void()> done);
// What lose_state() or repair() has noted in the open store; none: the state is whole.
Result<std::optional<LostState>> find_lost_state(ReplicaFiles& files);

// Replaces a state that cannot be read, or is wrong, by none. The replica keeps its log and gets
// the state of another one. On success the new store is open. Fails with a way out for the operator
// unless the protocol is paxos, there are other replicas, and the log is whole.
Status repair(ReplicaFiles& files, const LostState& lost);

// For a closed store. Writes a lost file CURRENT again if it can. Fails with kStateDamaged if the
// replica has started before, and its store is gone.
Status check_store_folder(const ReplicaFiles& files);

// For a closed store without its write-ahead log. Under paxos, that had only metadata, which this
// takes from its copy. Else it fails with a way out, and changes nothing.
Status replace_write_ahead_log(ReplicaFiles& files);

// What an operator can do about a replica whose open store is whole, but whose log is not. It is
// the end of a reason.
std::string way_out_without_log(const ReplicaFiles& files);

}  // namespace rkv::datadir
