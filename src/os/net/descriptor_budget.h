#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "os/net/port.h"

namespace rkv::net {

// The limits of one port. Each connection and each handshake holds a descriptor.
struct PortDemand {
  const char* name;  // for the log
  std::size_t* connections_max;
  HandshakeLimits* handshakes;  // null without TLS
};

// Lowers the limits until all ports together leave `reserve` of the process's `descriptors` unused.
// If they are short, each port but the last may have a quarter of what is left, and the last one
// gets the rest. A limit stays at least 1, and the reserve takes at most three quarters. Returns a
// line for the log; empty if all fits. Pure.
std::string fit_to_descriptors(std::uint64_t descriptors, std::size_t reserve,
                               const std::vector<PortDemand>& ports);

}  // namespace rkv::net
