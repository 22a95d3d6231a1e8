#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster.h"
#include "base/log.h"
#include "base/status.h"
#include "datadir/replica_data.h"
#include "members/member_changes.h"
#include "members/membership.h"
#include "net/event_loop.h"
#include "net/resolver.h"
#include "paxos/paxos.h"
#include "peers/meetings.h"
#include "peers/member_addresses.h"
#include "peers/peer_service.h"
#include "peers/peers.h"
#include "posix/service_manager.h"
#include "redis/store_gateway.h"
#include "replica/manager.h"
#include "rkvd/daemon_options.h"
#include "rkvd/ports.h"
#include "rkvd/role_failures.h"
#include "rkvd/role_log.h"
#include "rkvd/watchdog.h"
#include "rpc/rpcbind/rpcbind_registration.h"
#include "rpc/server.h"
#include "service/client_service.h"
#include "transfer/state_transfer.h"
#include "twopc/twopc.h"

namespace rkv::daemon {

// One replica: opens its data, connects its parts, and serves until it is told to stop.
class Daemon final : public peers::Peers::Listener {
 public:
  // Takes over SIGTERM and SIGINT of the process. Listens on the sockets that the service manager
  // handed over; the options give the other addresses. Fails with a reason for people. Then nothing
  // was changed, but with --create a failed creation may have left files behind. The arguments must
  // outlive the daemon.
  static Result<std::unique_ptr<Daemon>> start(const Options& options, Logger& logger,
                                               posix::ServiceManager& manager);
  ~Daemon() override;
  Daemon(const Daemon&) = delete;
  Daemon& operator=(const Daemon&) = delete;

  // Serves until SIGTERM or SIGINT, then answers the calls under way. A second signal stops it at
  // once. Returns true if the replica must be started again instead, because it has received the
  // state of another one.
  bool run();

  void peer_up(ReplicaId peer) override;
  void peer_room(ReplicaId peer, bool has_room) override;
  void peer_down(ReplicaId peer, const std::string& reason) override;

 private:
  // The stages of run(). A stop drains clients first and peers afterwards, because clients wait for
  // answers of peers.
  enum class Stage { kServing, kDrainingClients, kDrainingPeers, kClosing };
  class SignalHandler;

  Daemon(const Options& options, Logger& logger, posix::ServiceManager& manager, Cluster cluster);
  Status open_data(const Status& fits_file);
  Status name_gateway(const Status& fits_file);
  std::unique_ptr<protocol::Protocol> make_protocol();
  void make_meetings();
  void wire();
  void wire_gateway();
  void add_turn_hooks();
  Status listen();
  // Whether other replicas may connect.
  bool has_peers() const {
    return gateway_ == nullptr &&
           (cluster_.replicas.size() > 1 || !cluster_.members.members.empty());
  }
  Status register_with_rpcbind();
  Status begin_role_failures();
  void announce();
  void announce_replica(const std::string& clients);
  void announce_gateway(const std::string& clients);
  void tell_manager(const Status& status);
  void turn();
  void stop(const char* why);
  void restart(const char* why);
  void stop_further();
  bool clients_are_silent();

  const Options options_;
  Logger& logger_;
  posix::ServiceManager& service_manager_;
  Cluster cluster_;
  std::vector<Member> in_force_;  // where this replica starts
  Stage stage_ = Stage::kServing;
  bool restarts_ = false;  // it stops only to be started again

  // Each member uses earlier ones only, because later ones are destroyed first.
  net::EventLoop loop_;
  std::unique_ptr<SignalHandler> signals_;
  net::Resolver resolver_;
  rpc::Server client_server_;
  rpc::Server peer_server_;
  Ports ports_;  // where the servers listen
  std::unique_ptr<peers::MemberAddresses> members_;
  std::unique_ptr<datadir::ReplicaData> data_;
  std::unique_ptr<peers::Meetings> meetings_;
  std::unique_ptr<peers::Peers> peers_;
  std::unique_ptr<replica::Manager> manager_;
  const paxos::Paxos* paxos_ = nullptr;  // the manager's protocol if it is paxos, else null
  const twopc::TwoPc* twopc_ = nullptr;  // the manager's protocol if it is 2pc, else null
  // With --replication redis; then this and the client service are all that there is.
  std::unique_ptr<redis::StoreGateway> gateway_;
  std::unique_ptr<service::ClientService> client_service_;
  std::unique_ptr<peers::PeerService> peer_service_;
  std::unique_ptr<transfer::StateTransfer> state_transfer_;  // null unless the protocol is paxos
  std::unique_ptr<members::MemberChanges> member_changes_;   // null if the protocol is paxos
  std::unique_ptr<members::Membership> membership_;
  std::unique_ptr<rpc::RpcbindRegistration> registration_;  // null with --rpcbind=off
  std::unique_ptr<RoleFailures> role_failures_;             // null without --fail
  std::optional<Watchdog> watchdog_;                        // while it serves
  net::EventLoop::TimerId turn_timer_ = 0;
  TimePoint turn_timer_at_ = kNever;
  RoleLog role_log_;

  // While clients are drained: the number of calls that they have made, and when it last grew.
  std::uint64_t calls_seen_ = 0;
  TimePoint calls_grew_;
};

}  // namespace rkv::daemon
