#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/replicas_config.h"
#include "base/status.h"
#include "os/net/address.h"
#include "os/posix/service_manager.h"
#include "rkvd/daemon_options.h"
#include "rpc/server.h"

namespace rkv::daemon {

// Where a replica listens.
struct Ports {
  std::vector<net::Address> clients;
  std::vector<net::Address> peers;     // empty if no other replica may connect
  bool clients_are_inherited = false;  // the service manager has chosen their address
};

// "127.0.0.1:7411 and [::1]:7411"
std::string list_of(const std::vector<net::Address>& addresses);

// Sets the limits of the peer port and the HTTP port. Lowers those of all ports until they leave a
// reserve of the process's `descriptors`. Returns a line for the log if it has lowered one.
std::string set_port_limits(std::uint64_t descriptors, Options& options);

// The servers that are to listen.
struct PortServers {
  rpc::Server& clients;
  rpc::Server* peers;  // null if no other replica may connect
};

// Makes the servers listen at the sockets of the service manager. Without such a socket, a server
// listens where the options say, or else at `own`, the replica's address. Closes sockets that have
// no use, and fails because of them.
Result<Ports> open_ports(const Options& options, const ReplicaAddress& own,
                         const std::vector<posix::InheritedSocket>& inherited,
                         const PortServers& servers);

// Makes a server for other replicas listen, without a socket of the service manager. Returns its
// addresses.
Result<std::vector<net::Address>> listen_for_peers(const Options& options,
                                                   const ReplicaAddress& own, rpc::Server& server);

// The address to report for a replica that no replicas file names: where it listens. Its peer port
// follows the client port. What the ports and options leave open is taken from `own`.
Result<ReplicaAddress> address_from_ports(const Options& options, const Ports& ports,
                                          ReplicaAddress own);

}  // namespace rkv::daemon
