#include "rkvd/redis_node.h"

#include <string>
#include <string_view>

#include "os/posix/system.h"
#include "server/datadir/identity.h"
#include "server/redis/cluster_backend.h"
#include "server/redis/primary_backend.h"

namespace rkv::daemon {
namespace {

// Also names this server in the cluster. The id of the cluster comes when Redis has answered.
std::unique_ptr<redis::RedisBackend> make_backend(const Node::Environment& environment) {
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
    return std::make_unique<redis::ClusterBackend>(environment.loop, environment.resolver, options,
                                                   own_id, identified);
  }
  return std::make_unique<redis::PrimaryBackend>(environment.loop, environment.resolver,
                                                 environment.logger, options, own_id, identified);
}

}  // namespace

RedisNode::RedisNode(const Environment& environment)
    : environment_(environment),
      backend_(make_backend(environment)),
      requests_(
          environment.cluster, *backend_, [] { return std::string_view(); }, environment.loop,
          environment.logger),
      service_(requests_, environment.client_server, environment.metrics, environment.loop,
               environment.security.access()),
      role_log_(environment.logger) {
  backend_->add_metrics(environment.metrics);
}

Status RedisNode::begin(const Ports& ports) {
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

void RedisNode::turn() {
  backend_->turn();
  role_log_.log_problem(backend_->role());
}

}  // namespace rkv::daemon
