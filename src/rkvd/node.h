#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/log.h"
#include "base/metrics.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "model/cluster/release.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "os/net/zones.h"
#include "os/posix/data_path.h"
#include "rkvd/daemon_options.h"
#include "rkvd/ports.h"
#include "rkvd/security.h"
#include "rpc/server.h"
#include "server/peers/peers.h"
#include "server/service/client_service.h"
#include "server/wire/peer_messages.h"

namespace rkv::daemon {

// What a daemon runs behind its ports: a replica (ReplicaNode), the way to Redis (RedisNode), or a
// host that has no replica yet (WaitingNode). Its constructor adds its programs to the servers. For
// the loop's thread.
class Node {
 public:
  // The parts of the daemon. All of them outlive the node.
  struct Environment {
    const Options& options;
    Cluster& cluster;  // has the replicas of the replicas file; the node fills in the rest
    net::EventLoop& loop;
    net::Resolver& resolver;
    net::Zones& zones;
    const posix::DataPath& data_path;
    rpc::Server& client_server;
    rpc::Server& peer_server;
    Metrics& metrics;
    const Security& security;
    Logger& logger;
    // Stops the daemon, so that the program starts a new one.
    std::function<void(const char* why)> restart;
    // The same, without a wait for calls under way.
    std::function<void(const char* why)> restart_at_once;
    // Call this when the replicas or members of `cluster` have changed.
    std::function<void()> trust_members;
  };
  virtual ~Node() = default;

  // Whether other replicas may connect.
  virtual bool has_peers() const = 0;
  // Of this server and its peers; 0 while a peer is down.
  virtual Release lowest_release() const = 0;
  // For the port of --http.
  virtual service::ClientService* service() = 0;  // null without a replica or Redis
  virtual peers::Peers* peers() { return nullptr; }
  // Only with a service.
  virtual wire::Report report() {
    const api::LatencyMeter& latency = service()->requests().latency();
    return {service()->status().encoded_status(), latency.of(api::LatencyMeter::kRead).counts,
            latency.of(api::LatencyMeter::kWrite).counts};
  }
  // Why /readyz fails, whatever a read shows.
  virtual Status check_ready() { return {}; }
  // Where the next start in this process is to create the replica.
  virtual std::optional<datadir::Place> place() const { return std::nullopt; }
  // The servers listen now. Begins the node's own work, and logs that it has started.
  virtual Status begin(const Ports& ports) = 0;
  // The end of each turn of the loop: processes the calls and messages that came in.
  virtual void turn() = 0;
  // Whether all work that it has begun has ended.
  virtual bool quiet() const = 0;
  // Whether a write of its log is not durable yet.
  virtual bool is_syncing() const { return false; }
  // The last turn is over, and the process ends.
  virtual void end() {}
};

}  // namespace rkv::daemon
