#include "rkvd/ports.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "os/net/descriptor_budget.h"
#include "os/net/listen_address.h"
#include "rpc/rpcbind/rpcbind_address.h"
#include "server/peers/peers.h"

namespace rkv::daemon {
namespace {

constexpr const char* kClientSocketName = "client";
constexpr const char* kPeerSocketName = "peer";

// For the log, transfers of the state, connections to peers and Redis, listeners, and files that a
// reload reads.
constexpr std::size_t kDescriptorReserve = 256;
// RocksDB gets this part of the descriptors. The most is enough for 128 GiB of large values.
constexpr std::size_t kPartForStore = 16;
constexpr std::size_t kStoreFilesMax = 8192;

// Other replicas have a port and limits of their own, so that clients cannot use up its capacity.
rpc::ServerLimits peer_limits() {
  rpc::ServerLimits limits;
  limits.connections_max = 1024;
  limits.calls_per_connection_max = 16384;
  limits.output_per_connection_max = 64 << 20;
  limits.record_size_max = peers::kPeerRecordSizeMax;
  limits.idle_timeout = seconds(60);
  limits.renews_record_timeout = true;
  return limits;
}

// Those of the client port. But each connection may hold a whole page, so there are fewer.
http::Server::Limits http_limits(const Options& options) {
  const rpc::ServerLimits& clients = options.client_limits;
  http::Server::Limits limits;
  limits.connections_max = std::min(limits.connections_max, clients.connections_max);
  limits.connections_per_host_max =
      std::min(limits.connections_per_host_max, clients.connections_per_host_max);
  limits.idle_timeout = clients.idle_timeout;
  limits.request_timeout = clients.record_timeout;
  limits.write_timeout = clients.write_timeout;
  limits.handshakes = options.security.handshakes;
  return limits;
}

Status no_use_for(const posix::InheritedSocket& socket) {
  return Status::invalid("the inherited " + std::string(socket.is_datagram ? "UDP" : "TCP") +
                         " socket '" + socket.name +
                         "' has no use here: rkvd takes sockets named " + kClientSocketName +
                         ", and in a cluster TCP sockets named " + kPeerSocketName +
                         "; with systemd, see FileDescriptorName=");
}

Status take_inherited(const std::vector<posix::InheritedSocket>& sockets,
                      const PortServers& servers, const Options& options, Ports& ports) {
  Status status;
  for (const posix::InheritedSocket& socket : sockets) {
    const bool is_client = socket.name == kClientSocketName;
    const bool is_peer = socket.name == kPeerSocketName && !socket.is_datagram &&
                         (servers.peers != nullptr || options.name);
    if (!status.ok() || (!is_client && !is_peer)) {
      close(socket.descriptor);
      if (status.ok()) status = no_use_for(socket);
      continue;
    }
    // A host with --name has its peers after a later start in this process.
    if ((socket.is_datagram && options.security.tls == net::TlsMode::kRequire) ||
        (is_peer && servers.peers == nullptr)) {
      close(socket.descriptor);
      continue;
    }
    const Result<net::Address> bound =
        (is_client ? servers.clients : *servers.peers).listen_on(socket.descriptor);
    status = bound.status();
    if (!bound.ok() || socket.is_datagram) continue;
    (is_client ? ports.clients : ports.peers).push_back(bound.value());
  }
  ports.clients_are_inherited = !ports.clients.empty();
  return status;
}

Result<std::vector<net::Address>> listen_at(const std::vector<net::ListenAddress>& addresses,
                                            bool udp, rpc::Server& server) {
  std::vector<net::Address> bound;
  for (const net::ListenAddress& wanted : addresses) {
    const Result<net::Address> address = server.listen(wanted.address);
    if (!address.ok()) {
      if (wanted.optional) continue;
      return address.status();
    }
    bound.push_back(address.value());
    if (!udp) continue;
    const Result<net::Address> same = server.listen(address.value(), net::Transport::kUdp);
    if (!same.ok() && !wanted.optional) return same.status();
  }
  return bound;
}

}  // namespace

std::string list_of(const std::vector<net::Address>& addresses) {
  std::string text;
  for (const net::Address& address : addresses) {
    text += (text.empty() ? "" : " and ") + address.to_string();
  }
  return text;
}

std::string set_port_limits(std::uint64_t descriptors, Options& options) {
  SecurityOptions& security = options.security;
  options.peer_limits = peer_limits();
  options.http_limits = http_limits(options);
  const auto with_tls = [](bool has_tls, net::HandshakeLimits& limits) {
    return has_tls ? &limits : nullptr;
  };
  // A single replica opens its peer port when it gets a second member.
  std::vector<net::PortDemand> ports = {
      {"peer port", &options.peer_limits.connections_max,
       with_tls(security.peer_mode() != net::TlsMode::kOff, security.peer_handshakes)}};
  if (!options.http.empty()) {
    ports.push_back(
        {"HTTP port", &options.http_limits.connections_max,
         with_tls(security.tls == net::TlsMode::kRequire, options.http_limits.handshakes)});
  }
  ports.push_back({"client port", &options.client_limits.connections_max,
                   with_tls(security.tls != net::TlsMode::kOff, security.handshakes)});
  std::size_t& files = options.store_limits.open_files_max;
  files = std::clamp<std::uint64_t>(descriptors / kPartForStore, files, kStoreFilesMax);
  return net::fit_to_descriptors(descriptors, kDescriptorReserve + files, ports);
}

Result<Ports> open_ports(const Options& options, const ReplicaAddress& own,
                         const std::vector<posix::InheritedSocket>& inherited,
                         const PortServers& servers) {
  Ports ports;
  const Status taken = take_inherited(inherited, servers, options, ports);
  if (!taken.ok()) return taken;
  if (ports.clients.empty()) {
    const Result<std::vector<net::ListenAddress>> addresses =
        net::listen_addresses(options.listen, own.host, own.client_port);
    if (!addresses.ok()) return addresses.status();
    Result<std::vector<net::Address>> bound =
        listen_at(addresses.value(), options.udp, servers.clients);
    if (!bound.ok()) return bound.status();
    ports.clients = std::move(bound).value();
  }
  if (ports.peers.empty() && servers.peers != nullptr) {
    Result<std::vector<net::Address>> bound = listen_for_peers(options, own, *servers.peers);
    if (!bound.ok()) return bound.status();
    ports.peers = std::move(bound).value();
  }
  return ports;
}

Result<std::vector<net::Address>> listen_for_peers(const Options& options,
                                                   const ReplicaAddress& own, rpc::Server& server) {
  const Result<std::vector<net::ListenAddress>> addresses =
      net::listen_addresses(options.peer_listen, own.host, own.peer_port);
  if (!addresses.ok()) return addresses.status();
  return listen_at(addresses.value(), false, server);
}

Result<ReplicaAddress> address_from_ports(const Options& options, const Ports& ports,
                                          ReplicaAddress own) {
  if (ports.clients_are_inherited) {
    const net::Address& bound = ports.clients.front();
    if (!rpc::is_wildcard(bound)) own.host = bound.host();
    own.client_port = bound.port();
  } else if (!options.listen.empty()) {
    const Result<net::HostPort> given =
        net::split_listen_option(options.listen, kDefaultClientPort);
    if (!given.ok()) return given.status();
    if (given.value().host != net::kEveryHost) own.host = given.value().host;
    own.client_port = given.value().port;
  }
  // The peer port is for the time when it is not alone any more. Then the member list stores it.
  if (options.replicas_file.empty() && own.client_port != UINT16_MAX) {
    own.peer_port = static_cast<std::uint16_t>(own.client_port + 1);
  }
  if (!options.peer_listen.empty()) {
    const Result<net::HostPort> given =
        net::split_listen_option(options.peer_listen, own.peer_port);
    if (!given.ok()) return given.status();
    own.peer_port = given.value().port;
  }
  return own;
}

}  // namespace rkv::daemon
