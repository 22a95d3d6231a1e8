#include "rkvd/setup.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <utility>

#include "base/bytes.h"
#include "model/cluster/roles.h"
#include "os/http/probes.h"
#include "os/net/files.h"
#include "os/net/listen_address.h"
#include "os/net/resolver.h"
#include "rkvd/daemon_redis_options.h"
#include "rkvd/role_failures.h"
#include "rpc/rpcbind/rpcbind_address.h"
#include "server/datadir/identity.h"
#include "server/datadir/restore_option.h"

namespace rkv::daemon {
namespace {

const ReplicaAddress* replica_in(const Setup& setup, std::uint32_t id) {
  const auto found = std::ranges::find(setup.replicas, ReplicaId{id}, &ReplicaAddress::id);
  return found == setup.replicas.end() ? nullptr : &*found;
}

Status read_replicas(const Options& options, Setup& setup) {
  if (options.replicas_file.empty()) {
    setup.replicas = {options.name.value_or(ReplicaAddress{{}, "localhost"})};
    setup.replicas.front().id.value = options.id.value_or(1);
    return {};
  }
  Result<std::vector<ReplicaAddress>> replicas =
      net::read_replicas_file(options.replicas_file, &setup.is_file_bare);
  if (!replicas.ok()) return replicas.status();
  setup.replicas = std::move(replicas).value();
  const auto check_listed = [&](std::uint32_t id, const char* option) {
    if (replica_in(setup, id) != nullptr) return Status();
    return Status::invalid(
        fmt::format("{}: there is no replica {} ({}) in it", options.replicas_file, id, option));
  };
  if (options.id) {
    setup.fits_file = check_listed(*options.id, "--id");
  } else if (!options.name) {
    setup.fits_file = Status::invalid("--id N is missing: which replica of the file this is");
  }
  return options.coordinator ? check_listed(*options.coordinator, "--coordinator") : Status();
}

// Unless the options create a cluster, the data directory or the members supply what they lack.
Status check_identity_options(datadir::DataOptions options) {
  if (!options.create || !options.join.empty()) {
    if (options.replication.empty() || options.replicas_file.empty()) options.coordinator.reset();
    if (options.cluster_id.empty()) options.cluster_id.assign(2 * ClusterId().bytes.size(), '1');
  }
  return datadir::new_identity(options).status();
}

// systemd takes the rest of a line as the value. A remark makes any other value wrong, but these
// paths need not exist.
Status check_no_remark(const char* option, const std::string& path) {
  for (const char* const sign : {" #", " ;", "  ", "\t"}) {
    if (!path.contains(sign)) continue;
    return Status::invalid(
        fmt::format("{} {} seems to end in a remark: put that on a line of its own", option,
                    printable(path, 300)));
  }
  return {};
}

bool has_replica(const Options& options) {
  std::error_code error;
  return std::filesystem::exists(options.data_dir + "/store", error) &&
         !std::filesystem::exists(options.data_dir + "/unfinished", error);
}

// Without --replication, the data directory or the members may have any protocol.
Status check_fail_option(const Options& options) {
  const bool is_new = !has_replica(options) && options.join.empty();
  const std::string name = options.replication.empty() && is_new ? "paxos" : options.replication;
  const auto* const of_twopc = std::ranges::find(kRoleNames, "coordinator");
  const Status status = check_roles(
      options.role_failures, {name.empty() || name == "paxos" ? kRoleNames.begin() : of_twopc,
                              name.empty() || name == "2pc" ? kRoleNames.end() : of_twopc});
  return status.ok() ? status : Status::invalid("--fail: " + status.reason());
}

bool share_a_port(const net::ListenAddress& one, const net::ListenAddress& other) {
  const net::Address& first = one.address;
  const net::Address& second = other.address;
  return first.port() != 0 && first.port() == second.port() && first.family() == second.family() &&
         (first.host() == second.host() || rpc::is_wildcard(first) || rpc::is_wildcard(second));
}

// A name that this host cannot look up is left out, because the check may run at another host.
Status check_ports_differ(const Options& options, const ReplicaAddress* in_file) {
  const ReplicaAddress own = in_file != nullptr ? *in_file : ReplicaAddress{{}, "localhost"};
  std::vector<std::pair<const char*, Result<std::vector<net::ListenAddress>>>> ports;
  ports.emplace_back("the client port (--listen)",
                     net::listen_addresses(options.listen, own.host, own.client_port));
  if (!uses_redis(options) && (in_file != nullptr || !options.peer_listen.empty())) {
    ports.emplace_back("the peer port (--peer-listen)",
                       net::listen_addresses(options.peer_listen, own.host, own.peer_port));
  }
  if (!options.http.empty())
    ports.emplace_back("--http", http::addresses_of_http_option(options.http));
  std::erase_if(ports, [](const auto& each) { return !each.second.ok(); });
  for (auto one = ports.begin(); one != ports.end(); ++one) {
    for (auto other = one + 1; other != ports.end(); ++other) {
      const auto& addresses = one->second.value();
      const auto shared =
          std::ranges::find_first_of(addresses, other->second.value(), share_a_port);
      if (shared == addresses.end()) continue;
      return Status::invalid(fmt::format("{} and {} both have port {}: give one of them another",
                                         one->first, other->first, shared->address.port()));
    }
  }
  return {};
}

// A heading of a bare file would be a replica. This is no failure, because a host may come later.
void warn_of_unknown_hosts(const Options& options, const Setup& setup, Logger& logger) {
  if (options.replicas_file.empty()) return;
  for (const ReplicaAddress& each : setup.replicas) {
    const Status found = net::resolve_now(each.host, each.client_port).status();
    if (found.ok()) continue;
    logger.warning("{}: replica {}: {}", options.replicas_file, each.id.value, found.reason());
  }
}

}  // namespace

Result<Setup> Setup::read(const Options& options, Logger& logger) {
  Setup setup;
  Status status = read_replicas(options, setup);
  if (status.ok() && (setup.replicas.size() > 1 || options.name) && !uses_redis(options)) {
    status = options.security.check_for_cluster();
  }
  if (!status.ok()) return status;
  Result<std::unique_ptr<Security>> security = Security::load(options.security, logger);
  if (!security.ok()) return security.status();
  setup.security = std::move(security).value();
  return setup;
}

Result<std::string> check_setup(const Options& options, Logger& logger) {
  const Result<Setup> read = Setup::read(options, logger);
  if (!read.ok()) return read.status();
  const Setup& setup = read.value();
  const bool has_file = !options.replicas_file.empty();
  const ReplicaAddress* own = has_file ? replica_in(setup, options.id.value_or(0)) : nullptr;
  if (options.name) own = &*options.name;
  const auto listen = net::listen_addresses(options.listen, net::kEveryHost, kDefaultClientPort);
  for (const Status& status :
       {options.join.empty() ? setup.fits_file : Status(),
        uses_redis(options) ? Status() : check_identity_options(options), listen.status(),
        net::listen_addresses(options.peer_listen, net::kEveryHost, kDefaultClientPort).status(),
        check_no_remark("--data-dir", options.data_dir),
        check_no_remark("--restore", options.restore_file), check_fail_option(options),
        check_ports_differ(options, own)}) {
    if (!status.ok()) return status;
  }
  warn_of_unknown_hosts(options, setup, logger);
  const Result<std::string> secured = setup.security->check(own, listen.value());
  if (!secured.ok()) return secured;
  const Result<bool> has_read = options.restores() && !has_replica(options)
                                    ? datadir::check_restore_file(options, logger)
                                    : Result<bool>(false);
  if (!has_read.ok()) return has_read.status();
  return std::string("ok: options") + (has_file ? ", replicas file" : "") + secured.value() +
         (has_read.value() ? ", file to restore" : "");
}

}  // namespace rkv::daemon
