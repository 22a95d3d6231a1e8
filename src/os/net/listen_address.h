#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "os/net/address.h"

namespace rkv::net {

// An address to listen at. The system may refuse an optional one, for example if this host has no
// IPv6.
struct ListenAddress {
  Address address;
  bool optional = false;
};

// The host that stands for all addresses of this machine.
constexpr const char* kEveryHost = "*";

// Splits HOST:PORT, HOST or PORT; PORT alone is for kEveryHost.
Result<HostPort> split_listen_option(const std::string& option, std::uint16_t port);

// Logs a line if `option`, whose name is `name`, has the host 0.0.0.0 or [::]. Each stands for one
// family here, but for both in programs of Go.
void log_single_family(Logger& logger, const char* name, const std::string& option);

// The addresses to listen at. If `option` (HOST:PORT) is not empty, it decides: PORT or *:PORT
// means all addresses of this machine, and if a name has addresses of both families, IPv6 is
// optional. Otherwise the replica's own host and port decide: a numeric host means that address,
// "localhost" both loopback addresses, and any other name all addresses of this machine, because
// the name may have another address here than elsewhere.
Result<std::vector<ListenAddress>> listen_addresses(const std::string& option,
                                                    const std::string& host, std::uint16_t port);

}  // namespace rkv::net
