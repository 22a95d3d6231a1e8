#pragma once

#include "os/net/address.h"

namespace rkv::net {

// How the messages of a program travel: over a stream with record marking (RFC 5531, section 11),
// or in datagrams of one message each (datagram.h has their size limit).
enum class Transport { kTcp, kUdp };

// An address where a server listens. Its rpcbind netid is tcp or udp for IPv4, and tcp6 or udp6 for
// IPv6. No socket here accepts both families.
struct Endpoint {
  Transport transport = Transport::kTcp;
  Address address;
};

}  // namespace rkv::net
