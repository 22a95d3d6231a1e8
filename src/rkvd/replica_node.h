#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "os/net/loop_timers.h"
#include "rkvd/file_watch.h"
#include "rkvd/level_keeper.h"
#include "rkvd/lineage_keeper.h"
#include "rkvd/list_wiring.h"
#include "rkvd/make_protocol.h"
#include "rkvd/named_member.h"
#include "rkvd/node.h"
#include "rkvd/readiness.h"
#include "rkvd/restore_host.h"
#include "rkvd/role_failures.h"
#include "rkvd/role_log.h"
#include "server/api/replica_backend.h"
#include "server/api/requests.h"
#include "server/datadir/address_file.h"
#include "server/datadir/replica_data.h"
#include "server/members/changes.h"
#include "server/members/editor.h"
#include "server/members/log_changes.h"
#include "server/members/membership.h"
#include "server/peers/meetings.h"
#include "server/peers/member_addresses.h"
#include "server/peers/peer_service.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"
#include "server/service/client_service.h"
#include "server/transfer/daily_hash.h"
#include "server/transfer/idle_comparer.h"
#include "server/transfer/rpc_calls.h"
#include "server/transfer/state_transfer.h"

namespace rkv::daemon {

// A replica with data of its own: connects its parts.
class ReplicaNode final : public Node, private peers::Peers::Listener {
 public:
  ReplicaNode(const Environment& environment, std::unique_ptr<datadir::ReplicaData> data);
  ~ReplicaNode() override;
  ReplicaNode(const ReplicaNode&) = delete;
  ReplicaNode& operator=(const ReplicaNode&) = delete;

  bool has_peers() const override { return addresses_ != nullptr; }
  Release lowest_release() const override { return peers_.lowest_release(); }
  service::ClientService* service() override { return &client_service_; }
  peers::Peers* peers() override { return &peers_; }
  wire::Report report() override;
  Status check_ready() override { return readiness_.check(); }
  Status begin(const Ports& ports) override;
  void turn() override;
  void end() override;
  bool quiet() const override { return manager_.quiet(); }
  bool is_syncing() const override { return manager_.is_syncing(); }

 private:
  void peer_up(ReplicaId peer) override {
    manager_.peer_up(peer);
    lineage_keeper_.learn_from(peer);
  }
  void peer_suspected(ReplicaId peer, bool is_suspected) override {
    manager_.peer_suspected(peer, is_suspected);
  }
  void peer_room(ReplicaId peer, bool has_room) override { manager_.peer_room(peer, has_room); }
  void peer_down(ReplicaId peer, const std::string& reason) override {
    manager_.peer_down(peer, reason);
  }

  peers::Meetings make_meetings();
  peers::Peers make_peers();
  replica::Manager make_manager();
  std::unique_ptr<transfer::StateTransfer> make_state_transfer();
  members::Changes& make_changes();
  void members_changed(const members::Membership::View& view);
  void serve_coordination();
  void serve_status();
  void serve_notes();
  std::uint64_t batches() const;
  Status check_own_address(const ReplicaAddress& own) const;
  Status begin_role_failures();

  // Each member uses earlier ones only, because later ones are destroyed first.
  const Environment environment_;
  const std::unique_ptr<datadir::ReplicaData> data_;
  const std::vector<Member> in_force_;  // where this replica starts
  datadir::AddressFile address_file_;
  const std::unique_ptr<peers::MemberAddresses> addresses_;  // null if it is alone
  peers::Meetings meetings_;
  peers::Peers peers_;
  MadeProtocol protocol_;  // the manager owns it
  replica::Manager manager_;
  api::ReplicaBackend backend_;
  api::Requests requests_;
  service::ClientService client_service_;
  peers::PeerService peer_service_;
  const std::unique_ptr<transfer::StateTransfer>
      state_transfer_;  // under paxos, unless it is alone
  transfer::RpcCalls calls_;
  std::optional<members::LogChanges> log_changes_;  // under paxos
  std::optional<ListWiring> list_wiring_;           // else
  members::Changes& changes_;
  members::Membership membership_;
  members::Editor editor_;
  RestoreHost restore_host_;
  LineageKeeper lineage_keeper_;
  net::LoopTimers timers_{environment_.loop};
  Readiness readiness_{environment_.cluster, peers_, timers_};
  LevelKeeper level_keeper_{{environment_.cluster, *data_, manager_, peers_, peer_service_,
                             environment_.logger, timers_}};
  std::optional<NamedMember> named_member_;      // with --name
  std::unique_ptr<RoleFailures> role_failures_;  // null without --fail
  RoleLog role_log_;
  std::optional<FileWatch> file_watch_;                  // its problem comes after those above
  std::optional<transfer::DailyHash> daily_hash_;        // without state_transfer_
  std::optional<transfer::IdleComparer> idle_comparer_;  // under forward, unless it is alone
  net::EventLoop::TimerId turn_timer_ = 0;
  TimePoint turn_timer_at_ = kNever;
};

}  // namespace rkv::daemon
