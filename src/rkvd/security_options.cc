#include "rkvd/security_options.h"

#include <fmt/format.h>

#include <boost/program_options.hpp>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "os/config/values.h"
#include "rkvd/daemon_options.h"
#include "rkvd/daemon_redis_options.h"

namespace po = boost::program_options;

namespace rkv::daemon {
namespace {

template <typename Mode>
po::value_semantic* tls_mode(Mode* target) {
  using net::TlsMode;
  return config::word(
      target, "MODE", "off, offer or require",
      {{"off", TlsMode::kOff}, {"offer", TlsMode::kOffer}, {"require", TlsMode::kRequire}});
}

po::value_semantic* trust_list(net::TrustList* target) {
  return config::text(nullptr, "NET|HOST,...")->notifier([target](const std::string& text) {
    Result<net::TrustList> list = net::TrustList::parse(text);
    if (!list.ok()) throw po::error(list.status().reason());
    *target = std::move(list).value();
  });
}

po::value_semantic* patterns(std::vector<std::string>* target) {
  return config::text(nullptr, "NAME,...")->notifier([target](const std::string& text) {
    *target = http::Guard::Options::patterns_of(text);
  });
}

// Whoever names a certificate and forgets the mode believes that the port is protected.
Status check_tls_files(const char* option, bool has_mode, net::TlsMode mode,
                       const net::TlsFiles& files, bool needs_roots) {
  for (const net::TlsFile* const file : {&files.cert, &files.key, &files.ca}) {
    if (!has_mode && !file->path.empty()) {
      return Status::invalid(
          fmt::format("{} has no effect without {}: off, offer or require", file->option, option));
    }
    const bool is_needed =
        has_mode && mode != net::TlsMode::kOff && (file != &files.ca || needs_roots);
    if (is_needed && file->path.empty()) {
      const bool is_for_join = file == &files.ca && std::string_view(option) == "--tls";
      return Status::invalid(fmt::format("{} needs {} FILE{}", option, file->option,
                                         is_for_join ? " to check the members of --join" : ""));
    }
  }
  return {};
}

bool can_require_certificates(const SecurityOptions& options) {
  return options.tls == net::TlsMode::kRequire && !options.files.ca.path.empty();
}

Status check_caller_options(const SecurityOptions& options) {
  if (!options.crl.path.empty() && options.files.ca.path.empty()) {
    return Status::invalid("--crl needs --ca");
  }
  if (!options.peer_crl.path.empty() && options.peer_files.ca.path.empty()) {
    return Status::invalid("--peer-crl needs --peer-ca");
  }
  if (options.has_one_root && (options.access_file.empty() || options.files.ca.path.empty())) {
    return Status::invalid("--one-root needs --tls, --ca and --access");
  }
  if (options.takes_any_peer_address && options.peer_mode() != net::TlsMode::kRequire) {
    return Status::invalid("--peer-any-address needs --peer-tls require");
  }
  if (!options.requires_client_certificate || can_require_certificates(options)) return {};
  return Status::invalid("--client-cert require needs --tls require and --ca");
}

}  // namespace

Status SecurityOptions::check_for_cluster() const {
  if (peer_tls || (tls != net::TlsMode::kRequire && access_file.empty())) return {};
  return Status::invalid(fmt::format(
      "in a cluster, {} needs --peer-tls, because the peer port hands out all data: require, "
      "offer, or off if the network protects that port",
      access_file.empty() ? "--tls require" : "--access"));
}

po::options_description security_options(SecurityOptions& options) {
  const auto timeout_s = static_cast<std::uint32_t>(options.handshakes.timeout.ms() / 1000);
  po::options_description group(
      "Access and TLS (rules edited in place need SIGHUP; certificates and swapped links do not)");
  po::options_description_easy_init add = group.add_options();
  add("trust", trust_list(&options.trusted),
      "without --access and client certificates: these may do everything, as this host and the "
      "cluster's hosts may. Other private addresses may read and write, and the rest nothing. "
      "_router is the next hop of the default route");
  add("allow-host", patterns(&options.http_guard.hosts),
      "without TLS: further names with a dot by which a browser on this host may call --http; * "
      "stands for any text");
  add("check-host",
      config::word(&options.http_guard.checks_all_hosts, "CALLERS", "loopback or all",
                   {{"loopback", false}, {"all", true}}),
      "whose Host header is checked: loopback (the default), or all, for a container whose port is "
      "published at loopback");
  add("tls", tls_mode(&options.tls),
      "at the client port: off (the default), offer, or require, which closes UDP");
  add("cert", config::path(&options.files.cert.path),
      "its certificate; it names the hosts that clients call");
  add("key", config::path(&options.files.key.path), "the key of that certificate");
  add("ca", config::path(&options.files.ca.path),
      "the roots or intermediates that issue the clients' certificates");
  add("crl", config::path(&options.crl.path), "their lists of revoked certificates, PEM or DER");
  add("client-cert",
      config::word(&options.requires_client_certificate, "MODE", "optional or require",
                   {{"optional", false}, {"require", true}}),
      "optional, or require: a client without a certificate fails in the handshake. The default is "
      "require with --tls require and --ca but without --access");
  add("peer-tls", tls_mode(&options.peer_tls), "between replicas: off, offer or require");
  add("peer-cert", config::path(&options.peer_files.cert.path),
      "this replica's certificate for that; it names its host in the member list");
  add("peer-key", config::path(&options.peer_files.key.path), "the key of that certificate");
  add("peer-ca", config::path(&options.peer_files.ca.path),
      "the same as --ca for the replicas' certificates; others than those of --ca");
  add("peer-crl", config::path(&options.peer_crl.path), "their lists of revoked certificates");
  add("peer-any-address",
      po::value<bool>(&options.takes_any_peer_address)
          ->implicit_value(true, "yes")
          ->default_value(false, "no")
          ->value_name("yes|no"),
      "take replicas from any address, as behind a proxy: the certificate stands for the address. "
      "Needs --peer-tls require");
  add("one-root",
      po::value<bool>(&options.has_one_root)
          ->implicit_value(true, "yes")
          ->default_value(false, "no")
          ->value_name("yes|no"),
      "--ca and --peer-ca may be the same, as under kubeadm. Then whoever has a certificate with a "
      "member's name can act as that replica. Needs --access, with the right admin for each "
      "member");
  add("access", config::path(&options.access_file),
      "allow only what the rules in this file grant; without it, see --trust");
  add("handshakes-max", config::number(&options.handshakes.under_way_max),
      "TLS handshakes under way at a port; further connections are closed");
  add("handshakes-per-host-max", config::number(&options.handshakes.per_host_max),
      "the same from one address");
  add("handshake-timeout-s", config::duration(&options.handshakes.timeout, seconds(1), {timeout_s}),
      "a connection is closed if its handshake takes longer");
  return group;
}

Status take_security_options(const po::variables_map& values, Options& options) {
  SecurityOptions& security = options.security;
  if (!values.contains("client-cert")) {
    security.requires_client_certificate =
        can_require_certificates(security) && security.access_file.empty();
  }
  if (uses_redis(options) && security.peer_mode() != net::TlsMode::kOff) {
    return Status::invalid("--peer-tls is not for --replication redis: gateways have no peer port");
  }
  Status status = check_tls_files("--tls", values.contains("tls"), security.tls, security.files,
                                  !options.join.empty());
  if (status.ok())
    status =
        check_tls_files("--peer-tls", security.peer_tls.has_value(),
                        security.peer_tls.value_or(net::TlsMode::kOff), security.peer_files, true);
  if (status.ok()) status = check_caller_options(security);
  if (status.ok() && !options.join.empty()) status = security.check_for_cluster();
  if (!status.ok()) return status;
  const net::HandshakeLimits& limits = security.handshakes;
  if (limits.under_way_max == 0 || limits.per_host_max == 0 || limits.timeout.ns == 0) {
    return Status::invalid("a limit of 0 would let no handshake through");
  }
  security.peer_handshakes = limits;
  if (security.tls != net::TlsMode::kRequire) return {};
  if (options.udp && !values["udp"].defaulted()) {
    return Status::invalid("--udp on does not go with --tls require: there is no TLS over UDP");
  }
  options.udp = false;
  return {};
}

}  // namespace rkv::daemon
