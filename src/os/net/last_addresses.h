#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "os/net/address.h"

namespace rkv::net {

// The addresses that each host name had at its last successful look-up. The whole process shares
// them, so a new client knows what an earlier one has found. For any thread.

constexpr std::size_t kRememberedHostsMax = 1024;  // one more replaces another one

// Empty if the name is not known.
std::vector<Address> last_addresses(const std::string& host, std::uint16_t port);

// Replaces the addresses of a name, and returns them without duplicates. Those that it had before
// keep their order, although a name server may shuffle them.
std::vector<Address> remember_addresses(const std::string& host, const std::vector<Address>& found);

// Each address of one family counts as a server: a host with IPv4 and IPv6 is a single one.
std::size_t servers_among(const std::vector<Address>& addresses);
// Rotates the addresses of each family, so that the server with this number comes first.
void begin_with_server(std::size_t number, std::vector<Address>& addresses);

}  // namespace rkv::net
