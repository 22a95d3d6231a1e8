#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "os/http/server.h"
#include "replication/twopc/twopc_options.h"
#include "rkvd/role_failures.h"
#include "rkvd/security_options.h"
#include "rpc/server.h"
#include "server/datadir/data_options.h"
#include "server/redis/options.h"
#include "server/replica/manager_limits.h"

namespace rkv::daemon {

// Whether the client port is registered with the rpcbind of this machine.
enum class RpcbindUse {
  kAuto,     // if this machine has an rpcbind
  kOff,      // rpcbind is not used
  kRequire,  // rkvd does not start without it
};

// The options of rkvd. The command line has precedence over the environment, and the environment
// over the configuration file.
struct Options : datadir::DataOptions {
  bool recover_alone = false;  // run datadir::recover_alone() instead of serving
  bool checks = false;         // run check_setup() instead of serving
  bool inits = false;          // run joining::run_init() instead of serving
  std::string listen;          // empty: the address in the replicas file
  std::string peer_listen;     // the same
  std::string http;            // empty: there is no such port
  bool udp = true;             // serve clients over UDP too
  RpcbindUse rpcbind = RpcbindUse::kAuto;
  Duration rpcbind_check_interval;
  LogLevel log_level = LogLevel::kInfo;
  rpc::ServerLimits client_limits;
  rpc::ServerLimits peer_limits;  // set by set_port_limits(), as the next one
  http::Server::Limits http_limits;
  SecurityOptions security;
  twopc::Options twopc;                      // only its times; the replicas are not set
  Duration epoch_age;                        // of paxos and 2pc
  std::uint64_t state_bytes_per_second = 0;  // that are sent to a lagging replica; 0: no limit
  std::size_t history_bytes = 0;             // of paxos
  std::size_t memory_bytes = 0;              // of the whole process: see memory_shares.h
  replica::Limits replica_limits;            // only its limits of memory
  redis::Options redis;                      // replication redis
  Duration compare_interval;                 // of the states of all replicas; 0: never
  std::vector<RoleFailure> role_failures;
  std::uint64_t fail_seed = 0;
  Duration answer_timeout;
  Duration stop_timeout;
};

// What main() should do: serve, or print a text.
struct OptionsOutcome {
  std::optional<Options> options;  // serve with these
  std::string text;                // or print this and exit with success
};

// Reads the options. The reason of a failure names the wrong option, variable or line.
Result<OptionsOutcome> read_options(int argument_count, const char* const* arguments,
                                    const char* const* environment);

}  // namespace rkv::daemon
