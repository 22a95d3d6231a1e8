#include "client/core/target.h"

#include <kv.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "rpc/channel.h"
#include "rpc/datagram_channel.h"

namespace rkv::client {

Target::Target(std::vector<Server> servers, net::Transport transport,
               std::shared_ptr<const net::TlsContext> tls)
    : servers_(std::move(servers)), transport_(transport), tls_(std::move(tls)) {
  RKV_CHECK(!servers_.empty(), "a client needs a server");
  RKV_CHECK(tls_ == nullptr || transport_ == net::Transport::kTcp, "TLS goes over TCP");
}

Result<Target> Target::load(std::vector<Server> servers, net::Transport transport,
                            const net::TlsFiles& files) {
  if (files.ca.path.empty()) {
    if (files.cert.path.empty() && files.key.path.empty()) {
      return Target(std::move(servers), transport, nullptr);
    }
    return Status::invalid((files.cert.path.empty() ? files.key : files.cert).option + " needs " +
                           files.ca.option + ", the root of the servers' certificates");
  }
  if (transport == net::Transport::kUdp) {
    return Status::invalid("there is no TLS over UDP, and " + files.ca.option + " requires TLS");
  }
  const auto certificates = std::make_shared<net::ClientCertificates>(files);
  const auto loaded = certificates->newest();
  if (!loaded.ok()) return loaded.status();
  Target target(std::move(servers), transport, loaded.value());
  target.renewed_ = certificates;
  return target;
}

Target Target::with_servers(std::vector<Server> servers) const {
  Target target(std::move(servers), transport_, tls_);
  target.renewed_ = renewed_;
  return target;
}

Target Target::with_replicas(const std::vector<ReplicaAddress>& replicas) const {
  std::vector<Server> servers = servers_;
  for (Server& each : servers_of(replicas)) {
    if (!std::ranges::contains(servers, each)) servers.push_back(std::move(each));
  }
  return with_servers(std::move(servers));
}

Target Target::over_tcp() const {
  Target target = *this;
  target.transport_ = net::Transport::kTcp;
  return target;
}

std::unique_ptr<rpc::CallChannel> Target::open_channel(const Server& server,
                                                       const ConnectOptions& how,
                                                       net::EventLoop& loop,
                                                       net::Resolver& resolver,
                                                       Logger& logger) const {
  if (transport_ == net::Transport::kUdp) {
    return std::make_unique<rpc::DatagramChannel>(
        loop, resolver, server.host, server.port,
        rpc::DatagramChannelOptions{.server_number = how.server_number});
  }
  rpc::ChannelOptions options;
  options.connect_timeout = how.connect_timeout;
  options.server_number = how.server_number;
  options.keeps_unsent_calls = how.keeps_unsent_calls;
  if (tls_ != nullptr) options.tls = {net::TlsMode::kRequire, tls_, KV_PROG, KV_V1, renewed_};
  return std::make_unique<rpc::Channel>(loop, resolver, logger, server.host, server.port, options);
}

}  // namespace rkv::client
