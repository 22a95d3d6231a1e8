#pragma once

#include <algorithm>
#include <functional>
#include <vector>

#include "base/env/peer_state.h"
#include "base/env/state_files.h"
#include "base/ids.h"
#include "base/replicas_config.h"
#include "base/time.h"
#include "replication/protocol/list_change.h"

namespace rkv::transfer {

// How long a call of state_files() waits while the other replica copies and hashes its state.
constexpr Duration kCopyTime = seconds(600);

// The other replicas, for the code that transfers states and changes members: over ONC RPC
// (RpcCalls), or in the simulator. Each `done` runs in a later turn, at most once. It may run while
// the caller is destroyed. For one thread.
class PeerCalls {
 public:
  template <typename Answer>
  using Done = std::function<void(env::Called<Answer> called)>;
  virtual ~PeerCalls() = default;

  // In the order of their numbers.
  virtual std::vector<env::PeerState> states() const = 0;
  bool is_up(ReplicaId peer) const {
    const std::vector<env::PeerState> all = states();
    return std::ranges::any_of(all,
                               [peer](const env::PeerState& it) { return it.id == peer && it.up; });
  }

  // The peer procedures of these names. state_files() ends the calls of an earlier transfer, and
  // state_part() asks the replica that it has asked.
  virtual void state_files(ReplicaId to, const env::StateWanted& wanted,
                           Done<env::StateFiles> done) = 0;
  virtual void state_part(const env::StatePartWanted& wanted, Done<env::StatePart> done) = 0;
  virtual void state_changes(ReplicaId to, const protocol::ChangesWanted& wanted,
                             Done<protocol::ChangesPart> done) = 0;
  virtual void change_list(ReplicaId to, const protocol::ListRequest& request,
                           Done<protocol::ListAnswer> done) = 0;

  // Finds out whether the member with the id of the address answers at that address.
  virtual void probe(const ReplicaAddress& address, std::function<void(bool answers)> done) = 0;
};

}  // namespace rkv::transfer
