#pragma once

#include <memory>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "client/server.h"
#include "net/endpoint.h"
#include "net/event_loop.h"
#include "net/resolver.h"
#include "net/tls_context.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// The environment variables that name a client's files for TLS.
constexpr const char* kCaVariable = "RKV_TLS_CA";
constexpr const char* kCertVariable = "RKV_TLS_CERT";
constexpr const char* kKeyVariable = "RKV_TLS_KEY";

// The value for ClientOptions::tls: null if no file is named. kInvalid, with a reason, if a file is
// wrong, the roots are missing, or the transport is UDP.
Result<std::shared_ptr<const net::TlsContext>> load_tls(const net::TlsFiles& files,
                                                        net::Transport transport);

// How a client reaches its servers.
struct Route {
  net::Transport transport = net::Transport::kTcp;
  std::shared_ptr<const net::TlsContext> tls = nullptr;  // not null: it is required, over TCP
};

// A channel to the client port of a server. The last three arguments must outlive it.
std::unique_ptr<rpc::CallChannel> open_channel(const Server& server, const Route& route,
                                               Duration connect_timeout, net::EventLoop& loop,
                                               net::Resolver& resolver, Logger& logger);

}  // namespace rkv::client
