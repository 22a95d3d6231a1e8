#include "client/channels.h"

#include <kv.h>

#include <utility>

#include "rpc/channel.h"
#include "rpc/datagram_channel.h"

namespace rkv::client {

Result<std::shared_ptr<const net::TlsContext>> load_tls(const net::TlsFiles& files,
                                                        net::Transport transport) {
  if (files.ca.path.empty()) {
    if (files.cert.path.empty() && files.key.path.empty()) {
      return std::shared_ptr<const net::TlsContext>();
    }
    return Status::invalid((files.cert.path.empty() ? files.key : files.cert).option + " needs " +
                           files.ca.option + ", the root of the servers' certificates");
  }
  if (transport == net::Transport::kUdp) {
    return Status::invalid("there is no TLS over UDP, and " + files.ca.option + " requires TLS");
  }
  Result<net::TlsContext> loaded = net::TlsContext::load(files);
  if (!loaded.ok()) return loaded.status();
  return std::make_shared<const net::TlsContext>(std::move(loaded).value());
}

std::unique_ptr<rpc::CallChannel> open_channel(const Server& server, const Route& route,
                                               Duration connect_timeout, net::EventLoop& loop,
                                               net::Resolver& resolver, Logger& logger) {
  if (route.transport == net::Transport::kUdp && route.tls == nullptr) {
    return std::make_unique<rpc::DatagramChannel>(loop, resolver, server.host, server.port,
                                                  rpc::DatagramChannelOptions());
  }
  rpc::ChannelOptions options;
  options.connect_timeout = connect_timeout;
  if (route.tls != nullptr) options.tls = {net::TlsMode::kRequire, route.tls, KV_PROG, KV_V1};
  return std::make_unique<rpc::Channel>(loop, resolver, logger, server.host, server.port, options);
}

}  // namespace rkv::client
