// The parts of the daemon that are there with --replication redis only.

#include <utility>

#include "datadir/identity.h"
#include "posix/system.h"
#include "redis/cluster_gateway.h"
#include "redis/gateway.h"
#include "rkvd/daemon.h"

namespace rkv::daemon {

// What Redis does not know of this gateway: the others, which clients may ask as well.
Status Daemon::name_gateway(const Status& fits_file) {
  cluster_.self.value = options_.id.value_or(1);
  cluster_.replication =
      options_.redis.is_cluster ? Replication::kRedisCluster : Replication::kRedis;
  cluster_.replication_name = datadir::name_of(cluster_.replication);
  return fits_file;
}

void Daemon::wire_gateway() {
  ClusterId own_id;
  posix::fill_random(own_id.bytes.data(), own_id.bytes.size());
  const auto identified = [this](const ClusterId& store) {
    cluster_.id = store;
    logger_.info("the store in Redis is {}", store.to_string());
  };
  if (options_.redis.is_cluster) {
    gateway_ = std::make_unique<redis::ClusterGateway>(loop_, resolver_, options_.redis, own_id,
                                                       identified);
  } else {
    gateway_ =
        std::make_unique<redis::Gateway>(loop_, resolver_, options_.redis, own_id, identified);
  }
  client_service_ =
      std::make_unique<service::ClientService>(cluster_, *gateway_, client_server_, loop_, logger_);
  const std::size_t counters = gateway_->own_counters().size();
  for (std::size_t i = 0; i < counters; ++i) {
    client_service_->add_counter(gateway_->own_counters()[i].first,
                                 [this, i] { return gateway_->own_counters()[i].second; });
  }
}

void Daemon::announce_gateway(const std::string& clients) {
  std::string servers;
  for (const net::HostPort& server : options_.redis.servers) {
    servers += (servers.empty() ? "" : ", ") + net::join_host_port(server.host, server.port);
  }
  const char* const kind = options_.redis.is_cluster              ? "the Redis Cluster with"
                           : options_.redis.sentinel_name.empty() ? "Redis at"
                                                                  : "Redis, by the Sentinels at";
  logger_.info("gateway {} to {} {} has started: clients at {}", cluster_.self.value, kind, servers,
               clients);
}

}  // namespace rkv::daemon
