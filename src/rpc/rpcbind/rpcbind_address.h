#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "os/net/address.h"
#include "os/net/endpoint.h"

namespace rkv::rpc {

// The network id of an endpoint: "tcp", "tcp6", "udp" or "udp6" (RFC 5665, section 5.3).
std::string_view netid_of(const net::Endpoint& endpoint);

// The universal address (RFC 5665, section 5.2.3): the host in numeric form, then the port as two
// decimal bytes: "127.0.0.1.28.243", "::1.28.243".
std::string universal_address(const net::Address& address);
// Fails on anything but a whole universal address of an IPv4 or IPv6 socket.
Result<net::Address> parse_universal_address(std::string_view text);

// 0.0.0.0 or ::, any port.
bool is_wildcard(const net::Address& address);
// The address to connect to, from this machine, for a server that is bound to `address`. Replaces
// the wildcard by the loopback address.
net::Address reachable_address(const net::Address& address);

}  // namespace rkv::rpc
