#pragma once

#include <memory>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/server.h"
#include "os/net/client_certificates.h"
#include "os/net/endpoint.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "os/net/tls_context.h"

namespace rkv::rpc {
class CallChannel;
}

namespace rkv::client {

// The environment variables that name a client's files for TLS.
constexpr const char* kCaVariable = "RKV_TLS_CA";
constexpr const char* kCertVariable = "RKV_TLS_CERT";
constexpr const char* kKeyVariable = "RKV_TLS_KEY";

// The same fields as in rpc::ChannelOptions.
struct ConnectOptions {
  Duration connect_timeout;
  std::size_t server_number = 0;
  bool keeps_unsent_calls = true;
};

// The way to a cluster: its servers, the transport, and TLS. Every client needs one, and it has no
// default. A program makes one from its settings, and derives all others from that one. So no
// connection can lack TLS by oversight. A copy may be used on another thread.
class Target {
 public:
  // `servers`: at least one, in the order in which they are asked. With `tls`, every connection
  // uses TLS and none falls back; the transport must then be kTcp.
  Target(std::vector<Server> servers, net::Transport transport,
         std::shared_ptr<const net::TlsContext> tls);
  // Reads the files of TLS, if any is named. kInvalid, with a reason, if a file is wrong, the roots
  // are missing, or TLS is to go over UDP. A new connection reads them again if they have changed.
  static Result<Target> load(std::vector<Server> servers, net::Transport transport,
                             const net::TlsFiles& files);

  // The same way to other servers, at least one.
  Target with_servers(std::vector<Server> servers) const;
  // The same, and behind its servers those of the replicas that it lacks.
  Target with_replicas(const std::vector<ReplicaAddress>& replicas) const;
  Target over_tcp() const;

  const std::vector<Server>& servers() const { return servers_; }
  // kUdp: a call or answer that is too long for a datagram is kOverLimit.
  net::Transport transport() const { return transport_; }
  // Null without TLS.
  const net::TlsContext* tls() const { return tls_.get(); }

  // A channel to the client port of a server. The last three arguments must outlive it.
  std::unique_ptr<rpc::CallChannel> open_channel(const Server& server, const ConnectOptions& how,
                                                 net::EventLoop& loop, net::Resolver& resolver,
                                                 Logger& logger) const;

 private:
  std::vector<Server> servers_;
  net::Transport transport_;
  std::shared_ptr<const net::TlsContext> tls_;
  std::shared_ptr<net::ClientCertificates> renewed_;  // null unless load() has read files
};

}  // namespace rkv::client
