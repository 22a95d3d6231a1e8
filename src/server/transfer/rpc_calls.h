#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/metrics.h"
#include "server/peers/peer_service.h"
#include "server/peers/peers.h"
#include "server/transfer/peer_calls.h"
#include "server/transfer/state_sender.h"

namespace rkv::transfer {

// Calls the other replicas at their peer ports. For the loop's thread.
class RpcCalls final : public PeerCalls {
 public:
  // `peers` must outlive the object.
  explicit RpcCalls(peers::Peers& peers) : peers_(peers) {}

  std::vector<env::PeerState> states() const override { return peers_.states(); }
  void state_files(ReplicaId to, const env::StateWanted& wanted,
                   Done<env::StateFiles> done) override;
  void state_part(const env::StatePartWanted& wanted, Done<env::StatePart> done) override;
  void state_changes(ReplicaId to, const protocol::ChangesWanted& wanted,
                     Done<protocol::ChangesPart> done) override;
  void change_list(ReplicaId to, const protocol::ListRequest& request,
                   Done<protocol::ListAnswer> done) override;
  void probe(const ReplicaAddress& address, std::function<void(bool answers)> done) override;

 private:
  peers::Peers& peers_;
  std::unique_ptr<peers::PeerChannel> channel_;  // of the present transfer
};

// Adds STATE_FILES, STATE_PART and the counter of a sender. Neither service nor registry may be
// used after the sender is destroyed.
void serve_states(StateSender& sender, peers::PeerService& service, Metrics& metrics);

}  // namespace rkv::transfer
