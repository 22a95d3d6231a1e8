#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/replicas_config.h"
#include "base/status.h"

namespace rkv::client {

// The address at which a replica serves clients.
struct Server {
  std::string host;  // a name, an IPv4 or an IPv6 address, the latter without brackets
  std::uint16_t port = kDefaultClientPort;

  // "host:port", with brackets around an IPv6 address.
  std::string name() const;
  bool operator==(const Server&) const = default;
};

// Parses `HOST[:PORT],...` with at least one host. Blanks around a host are ignored. The default
// port is kDefaultClientPort. Fails with kInvalid and a reason that quotes the wrong part.
Result<std::vector<Server>> parse_servers(std::string_view text);

// The client ports of these replicas, in their order.
std::vector<Server> servers_of(const std::vector<ReplicaAddress>& replicas);

}  // namespace rkv::client
