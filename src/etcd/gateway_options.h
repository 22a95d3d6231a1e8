#pragma once

#include <string>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "client/server.h"
#include "etcd/cluster_calls.h"
#include "etcd/gateway_tls.h"
#include "etcd/server.h"
#include "net/listen_address.h"

namespace rkv::etcd {

// The options of rkv-etcd.
struct GatewayOptions {
  std::string text;  // not empty: --help or --version; it is to be printed, and nothing else is set
  std::vector<client::Server> servers;
  std::vector<net::ListenAddress> listen;
  Advertised advertised;
  Server::Limits limits;
  std::vector<net::ListenAddress> http;  // empty: there is no such port
  TlsSide client_tls;                    // towards the clients
  TlsSide rkvd_tls;
  LogLevel log_level = LogLevel::kInfo;
};

// Reads the command line, then the variables RKV_ETCD_NAME, the replicas file and the certificates.
// Looks up the host to listen at. A failure has a reason that names the option.
Result<GatewayOptions> read_gateway_options(int argument_count, const char* const* arguments);

}  // namespace rkv::etcd
