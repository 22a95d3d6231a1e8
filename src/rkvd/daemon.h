#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "os/config/certificate_watch.h"
#include "os/config/rules_watch.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "os/net/zones.h"
#include "os/posix/data_path.h"
#include "os/posix/service_manager.h"
#include "rkvd/daemon_options.h"
#include "rkvd/event_log.h"
#include "rkvd/http_port.h"
#include "rkvd/node.h"
#include "rkvd/ports.h"
#include "rkvd/security.h"
#include "rkvd/setup.h"
#include "rkvd/watchdog.h"
#include "rpc/rpcbind/rpcbind_registration.h"
#include "rpc/server.h"

namespace rkv::daemon {

// One start of rkvd: makes a node, opens its ports, and serves until it is told to stop.
class Daemon {
 public:
  // Takes over SIGTERM, SIGINT and SIGHUP of the process. The first two end the process while the
  // start waits; the third reads certificates and access rules again. Listens on the sockets that
  // the service manager handed over; the options give the other addresses. Fails with a reason for
  // people. Then nothing was changed, but with --create a failed creation may have left files
  // behind. The arguments must outlive the daemon.
  static Result<std::unique_ptr<Daemon>> start(const Options& options, const Setup& setup,
                                               posix::DataPath& data_path, Logger& logger,
                                               posix::ServiceManager& manager);
  ~Daemon();
  Daemon(const Daemon&) = delete;
  Daemon& operator=(const Daemon&) = delete;

  // Serves until SIGTERM or SIGINT, then answers the calls under way. A second signal stops it at
  // once. Returns true if the replica must be started again instead, because it has received the
  // state of another one, is restored, has found its place(), or must change its directory.
  bool run();
  // For the options of the next start.
  std::optional<datadir::Place> place() const { return node_->place(); }

 private:
  // The stages of run(). A stop drains clients first and peers afterwards, because clients wait for
  // answers of peers.
  enum class Stage { kServing, kDrainingClients, kDrainingPeers, kClosing };
  class SignalHandler;

  Daemon(const Options& options, const Setup& setup, posix::DataPath& data_path, Logger& logger,
         posix::ServiceManager& manager);
  Node::Environment environment();
  Status enter_data_directory();
  Status make_node(const Status& fits_file);
  void trust_members();
  void add_metrics();
  void add_turn_hooks();
  Status listen();
  Status open_http_port();
  Status register_with_rpcbind();
  void announce();
  void check_certificates();
  void tell_manager(const Status& status);
  void take_signal(int signal);
  void apply_new_rules();
  void stop(const char* why);
  void restart(const char* why);
  void restart_at_once(const char* why);
  void stop_further();
  bool clients_are_silent();

  Options options_;
  Logger& logger_;
  posix::ServiceManager& service_manager_;
  Cluster cluster_;
  Security& security_;
  posix::DataPath& data_path_;
  Stage stage_ = Stage::kServing;
  bool is_closing_time_over_ = false;
  bool restarts_ = false;  // it stops only to be started again

  // Each member uses earlier ones only, because later ones are destroyed first.
  net::EventLoop loop_;
  std::unique_ptr<SignalHandler> signals_;
  config::CertificateWatch certificate_watch_;
  net::Resolver resolver_;
  rpc::Server client_server_;
  rpc::Server peer_server_;
  net::Zones zones_;
  config::RulesWatch rules_watch_;
  Ports ports_;  // where the servers listen
  Metrics metrics_;
  std::unique_ptr<Node> node_;
  std::unique_ptr<HttpPort> http_port_;                     // null without --http
  std::unique_ptr<rpc::RpcbindRegistration> registration_;  // null with --rpcbind=off
  std::optional<Watchdog> watchdog_;                        // while it serves
  std::optional<LimitWatch> limit_watch_;                   // the same

  // While clients are drained: the number of calls that they have made, and when it last grew.
  std::uint64_t calls_seen_ = 0;
  TimePoint calls_grew_;
  bool awaits_silence_ = true;
};

}  // namespace rkv::daemon
