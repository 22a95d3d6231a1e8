#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "client/core/server.h"
#include "etcd/auth/auth_config.h"
#include "etcd/proto/api_options.h"
#include "etcd/services/cluster_calls.h"
#include "etcd/transport/server.h"
#include "os/config/rules_watch.h"
#include "os/http/guard.h"
#include "os/http/server.h"
#include "os/net/listen_address.h"
#include "os/net/tls_contexts.h"
#include "os/net/zones.h"

namespace rkv::etcd {

// The options of rkv-etcd.
struct GatewayOptions {
  std::string text;  // not empty: --help or --version; it is to be printed, and nothing else is set
  bool checks = false;  // --check
  std::vector<client::Server> servers;
  std::vector<net::ListenAddress> listen;
  std::string listen_text;  // --listen and --http as they were given
  std::string http_text;
  Advertised advertised;
  ApiOptions api;
  Server::Limits limits;
  std::size_t memory_bytes = std::size_t{512} << 20;  // see MemoryBudget
  std::vector<net::ListenAddress> http;               // empty: there is no such port
  http::Server::Limits http_limits;
  net::TlsContexts client_tls;  // towards the clients; one context, or none
  net::TlsContexts rkvd_tls;    // towards rkvd; the same
  std::string access_file;      // empty: not given, as the next one
  std::string users_file;
  config::RuleFiles auth_files;  // those two
  AuthConfig auth;
  net::TrustList trusted;  // everybody, with --access or --tls-ca
  http::Guard::Options http_guard;
  std::string spool_dir = "/var/tmp";
  LogLevel log_level = LogLevel::kInfo;
};

// Reads the command line, then the variables RKV_ETCD_NAME, the replicas file and the certificates.
// Looks up the host to listen at. A failure has a reason that names the option.
Result<GatewayOptions> read_gateway_options(int argument_count, const char* const* arguments,
                                            const char* const* environment);

// The rest of --check: fails unless --tls-cert names a host of --listen or --advertise, and each
// user can log in. Returns a line that says what is fine.
Result<std::string> check_gateway_setup(const GatewayOptions& options);

// Fails, with the system's reason, if the gateway may not make files in that directory.
Status check_spool_dir(const std::string& path);

// Lowers the limits of both ports until they leave a reserve of the process's `descriptors`.
// Returns a line for the log if it has lowered one.
std::string fit_port_limits(std::uint64_t descriptors, GatewayOptions& options);

// The hosts that the gateway advertises, and the addresses at which it listens.
std::vector<std::string> own_hosts_of(const GatewayOptions& options);

}  // namespace rkv::etcd
