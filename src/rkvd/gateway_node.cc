#include "rkvd/gateway_node.h"

#include <string>
#include <string_view>

#include "os/posix/system.h"
#include "server/datadir/identity.h"
#include "server/redis/cluster_gateway.h"
#include "server/redis/gateway.h"

namespace rkv::daemon {
namespace {

// Also names the gateway in the cluster. The id of the cluster comes when Redis has answered.
std::unique_ptr<redis::StoreGateway> make_gateway(const Node::Environment& environment) {
  const redis::Options& options = environment.options.redis;
  Cluster& cluster = environment.cluster;
  cluster.self.value = environment.options.id.value_or(1);
  cluster.replication = options.is_cluster ? Replication::kRedisCluster : Replication::kRedis;
  cluster.replication_name = datadir::name_of(cluster.replication);
  ClusterId own_id;
  posix::fill_random(own_id.bytes.data(), own_id.bytes.size());
  const auto identified = [&cluster, &logger = environment.logger](const ClusterId& store) {
    cluster.id = store;
    logger.info("the store in Redis is {}", store.to_string());
  };
  if (options.is_cluster) {
    return std::make_unique<redis::ClusterGateway>(environment.loop, environment.resolver, options,
                                                   own_id, identified);
  }
  return std::make_unique<redis::Gateway>(environment.loop, environment.resolver,
                                          environment.logger, options, own_id, identified);
}

}  // namespace

GatewayNode::GatewayNode(const Environment& environment)
    : environment_(environment),
      gateway_(make_gateway(environment)),
      requests_(
          environment.cluster, *gateway_, [] { return std::string_view(); }, environment.loop,
          environment.logger),
      service_(requests_, environment.client_server, environment.metrics, environment.loop,
               environment.security.access()),
      role_log_(environment.logger) {
  gateway_->add_metrics(environment.metrics);
}

Status GatewayNode::begin(const Ports& ports) {
  const redis::Options& options = environment_.options.redis;
  std::string servers;
  for (const net::HostPort& server : options.servers) {
    servers += (servers.empty() ? "" : ", ") + net::join_host_port(server.host, server.port);
  }
  const char* const kind = options.is_cluster              ? "the Redis Cluster with"
                           : options.sentinel_name.empty() ? "Redis at"
                                                           : "Redis, by the Sentinels at";
  environment_.logger.info("gateway {} to {} {} has started: clients at {}",
                           environment_.cluster.self.value, kind, servers, list_of(ports.clients));
  return {};
}

void GatewayNode::turn() {
  gateway_->turn();
  role_log_.log_problem(gateway_->role());
}

}  // namespace rkv::daemon
