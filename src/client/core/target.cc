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
  Result<net::TlsContext> loaded = net::TlsContext::load(files);
  if (!loaded.ok()) return loaded.status();
  return Target(std::move(servers), transport,
                std::make_shared<const net::TlsContext>(std::move(loaded).value()));
}

Target Target::with_servers(std::vector<Server> servers) const {
  return {std::move(servers), transport_, tls_};
}

Target Target::with_replicas(const std::vector<ReplicaAddress>& replicas) const {
  std::vector<Server> servers = servers_;
  for (Server& each : servers_of(replicas)) {
    if (std::ranges::find(servers, each) == servers.end()) servers.push_back(std::move(each));
  }
  return with_servers(std::move(servers));
}

Target Target::over_tcp() const { return {servers_, net::Transport::kTcp, tls_}; }

std::unique_ptr<rpc::CallChannel> Target::open_channel(const Server& server,
                                                       Duration connect_timeout,
                                                       net::EventLoop& loop,
                                                       net::Resolver& resolver, Logger& logger,
                                                       bool keeps_unsent_calls) const {
  if (transport_ == net::Transport::kUdp) {
    return std::make_unique<rpc::DatagramChannel>(loop, resolver, server.host, server.port,
                                                  rpc::DatagramChannelOptions());
  }
  rpc::ChannelOptions options;
  options.connect_timeout = connect_timeout;
  options.keeps_unsent_calls = keeps_unsent_calls;
  if (tls_ != nullptr) options.tls = {net::TlsMode::kRequire, tls_, KV_PROG, KV_V1};
  return std::make_unique<rpc::Channel>(loop, resolver, logger, server.host, server.port, options);
}

}  // namespace rkv::client
