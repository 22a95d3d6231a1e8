#include "client/core/server.h"

#include <utility>

#include "os/net/address.h"
#include "os/net/host_list.h"

namespace rkv::client {

std::string Server::name() const { return net::join_host_port(host, port); }

Result<std::vector<Server>> parse_servers(std::string_view text) {
  std::vector<Server> servers;
  for (const std::string_view item : net::list_items(text)) {
    Result<net::HostPort> server = net::parse_host_port(item, kDefaultClientPort);
    if (!server.ok()) return server.status();
    servers.push_back({std::move(server.value().host), server.value().port});
  }
  return servers;
}

std::vector<Server> servers_of(const std::vector<ReplicaAddress>& replicas) {
  std::vector<Server> servers;
  servers.reserve(replicas.size());
  for (const ReplicaAddress& replica : replicas) {
    servers.push_back({replica.host, replica.client_port});
  }
  return servers;
}

}  // namespace rkv::client
