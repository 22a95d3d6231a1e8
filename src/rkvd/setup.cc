#include "rkvd/setup.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/bytes.h"
#include "os/net/files.h"
#include "os/net/listen_address.h"
#include "rkvd/daemon_redis_options.h"
#include "server/datadir/identity.h"

namespace rkv::daemon {
namespace {

const ReplicaAddress* replica_in(const Setup& setup, std::uint32_t id) {
  const auto found = std::ranges::find(setup.replicas, ReplicaId{id}, &ReplicaAddress::id);
  return found == setup.replicas.end() ? nullptr : &*found;
}

Status read_replicas(const Options& options, Setup& setup) {
  if (options.replicas_file.empty()) {
    setup.replicas = {{ReplicaId{options.id.value_or(1)}, "localhost"}};
    return {};
  }
  Result<std::vector<ReplicaAddress>> replicas = net::read_replicas_file(options.replicas_file);
  if (!replicas.ok()) return replicas.status();
  setup.replicas = std::move(replicas).value();
  const auto check_listed = [&](std::uint32_t id, const char* option) {
    if (replica_in(setup, id) != nullptr) return Status();
    return Status::invalid(
        fmt::format("{}: there is no replica {} ({}) in it", options.replicas_file, id, option));
  };
  setup.fits_file = options.id
                        ? check_listed(*options.id, "--id")
                        : Status::invalid("--id N is missing: which replica of the file this is");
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
    if (path.find(sign) == std::string::npos) continue;
    return Status::invalid(
        fmt::format("{} {} seems to end in a remark: put that on a line of its own", option,
                    printable(path, 300)));
  }
  return {};
}

}  // namespace

Result<Setup> Setup::read(const Options& options, Logger& logger) {
  Setup setup;
  Status status = read_replicas(options, setup);
  if (status.ok() && setup.replicas.size() > 1 && !uses_redis(options)) {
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
  const ReplicaAddress* const own = has_file ? replica_in(setup, options.id.value_or(0)) : nullptr;
  const auto listen = net::listen_addresses(options.listen, net::kEveryHost, kDefaultClientPort);
  for (const Status& status :
       {options.join.empty() ? setup.fits_file : Status(),
        uses_redis(options) ? Status() : check_identity_options(options), listen.status(),
        net::listen_addresses(options.peer_listen, net::kEveryHost, kDefaultClientPort).status(),
        check_no_remark("--data-dir", options.data_dir),
        check_no_remark("--restore", options.restore_file)}) {
    if (!status.ok()) return status;
  }
  const Result<std::string> secured = setup.security->check(own, listen.value());
  if (!secured.ok()) return secured;
  return std::string("ok: options") + (has_file ? ", replicas file" : "") + secured.value();
}

}  // namespace rkv::daemon
