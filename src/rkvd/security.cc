#include "rkvd/security.h"

#include <algorithm>
#include <vector>

#include "base/counted.h"
#include "base/security_counters.h"
#include "posix/system.h"
#include "service/client_service.h"
#include "wire/peer_messages.h"

namespace rkv::daemon {
namespace {

Status load_context(const net::TlsFiles& files, std::shared_ptr<net::TlsContext>& context) {
  Result<net::TlsContext> loaded = net::TlsContext::load(files);
  if (!loaded.ok()) return loaded.status();
  context = std::make_shared<net::TlsContext>(std::move(loaded).value());
  return {};
}

Status check_dates_of(const std::shared_ptr<net::TlsContext>& context) {
  return context == nullptr ? Status() : context->check_dates();
}

}  // namespace

Result<std::unique_ptr<Security>> Security::load(const SecurityOptions& options, Logger& logger) {
  std::unique_ptr<Security> security(new Security(options, logger));
  Result<Contexts> contexts = security->read_certificates();
  if (!contexts.ok()) return contexts.status();
  security->contexts_ = std::move(contexts).value();
  if (options.access_file.empty()) return security;
  Result<api::AccessRules> rules = security->read_rules();
  if (!rules.ok()) return rules.status();
  const bool takes_names = options.tls != net::TlsMode::kOff && !options.files.ca.path.empty();
  if (rules.value().has_names() && !takes_names) {
    logger.warning("{}: its 'name' lines match nobody without --tls and --ca", options.access_file);
  }
  security->access_ = std::move(rules).value();
  return security;
}

Result<Security::Contexts> Security::read_certificates() const {
  Contexts read;
  net::TlsFiles of_port = options_.files;
  net::TlsFiles of_caller = {options_.files.ca, {}, {}};
  Status status;
  if (options_.peer_mode() != net::TlsMode::kOff) {
    status = load_context(options_.peer_files, read.peers);
    if (status.ok()) status = read.peers->check_mutual();
    of_port.other_ca = options_.peer_files.ca;
    of_caller.cert = options_.peer_files.cert;
    of_caller.key = options_.peer_files.key;
  }
  if (options_.tls != net::TlsMode::kOff) {
    if (status.ok()) status = load_context(of_port, read.client_port);
    if (status.ok()) status = load_context(of_caller, read.caller);
  }
  if (!status.ok()) return status;
  return read;
}

Result<api::AccessRules> Security::read_rules() const {
  Result<std::string> bytes = posix::read_file(options_.access_file, api::kAccessFileSizeMax);
  if (!bytes.ok()) return Status::invalid("--access " + bytes.status().reason());
  Result<std::vector<api::AccessLine>> lines =
      api::parse_access_file(std::move(bytes).value(), options_.access_file);
  if (!lines.ok()) return lines.status();
  return api::AccessRules(std::move(lines).value());
}

// A start takes an expired certificate, because the replica can still serve at its other port. Here
// the old one may be better.
Status Security::reload_certificates() {
  const Result<Contexts> read = read_certificates();
  Status status = read.status();
  if (status.ok()) status = check_dates_of(read.value().client_port);
  if (status.ok()) status = check_dates_of(read.value().peers);
  if (!status.ok()) return status;
  for (const auto part : {&Contexts::client_port, &Contexts::peers, &Contexts::caller}) {
    if (contexts_.*part != nullptr) *(contexts_.*part) = *(read.value().*part);
  }
  return {};
}

bool Security::reload() {
  const bool has_tls = contexts_.client_port != nullptr || contexts_.peers != nullptr;
  if (!has_tls && !access_) {
    logger_.info("SIGHUP is ignored: there are no certificates and no access rules to read again");
  }
  if (const Status status = has_tls ? reload_certificates() : Status(); !status.ok()) {
    logger_.error("reload failed: {}; the old certificates stay in force", status.reason());
  } else if (has_tls) {
    logger_.info("reloaded the certificates");
    check_expiry();
  }
  if (!access_) return false;
  Result<api::AccessRules> rules = read_rules();
  if (!rules.ok()) {
    logger_.error("reload failed: {}; the old access rules stay in force", rules.status().reason());
    return false;
  }
  const bool is_same = rules.value() == *access_;
  *access_ = std::move(rules).value();
  logger_.info("reloaded the access rules: they {}", is_same ? "are the same" : "have changed");
  return !is_same;
}

std::uint64_t Security::seconds_left() const {
  std::uint64_t left_s = UINT64_MAX;
  for (const auto& context : {contexts_.client_port, contexts_.peers}) {
    if (context != nullptr) left_s = std::min(left_s, context->seconds_left());
  }
  return left_s;
}

void Security::check_expiry() const {
  Status dates = check_dates_of(contexts_.client_port);
  if (dates.ok()) dates = check_dates_of(contexts_.peers);
  if (!dates.ok()) return logger_.error("{}; replace it, and send SIGHUP", dates.reason());
  const std::uint64_t days = seconds_left() / kSecondsPerDay;
  if (days >= kCertificateWarningDays) return;
  logger_.warning("a certificate or root of this replica has {} left; replace it, and send SIGHUP",
                  counted(days, "day"));
}

void Security::check_own_host(const std::string& host) const {
  if (contexts_.peers == nullptr) return;
  const std::vector<std::string>& names = contexts_.peers->names();
  if (net::TlsPeer{.names = names, .protocol = {}}.is_named(host)) return;
  logger_.warning("--peer-cert has the wrong name: it names {}, and this replica's host is {}",
                  net::list_of_names(names), host);
}

void Security::protect(rpc::Server& clients, rpc::Server& peers, Metrics& metrics) const {
  using enum net::TlsTerms::ClientCertificate;
  constexpr Metric::Shown kShown = Metric::Shown::kOverTcp;
  if (contexts_.client_port == nullptr && contexts_.peers == nullptr) return;
  if (contexts_.client_port != nullptr) {
    clients.use_tls(options_.tls, contexts_.client_port,
                    contexts_.client_port->has_roots() ? kOptional : kNotAsked,
                    options_.handshakes);
    metrics.add_gauge(
        kPlainCounter, "connections of clients that carry calls without TLS",
        [&clients] { return clients.counters().plain_connections; }, kShown);
  }
  if (contexts_.peers != nullptr) {
    peers.use_tls(options_.peer_mode(), contexts_.peers, kRequired, options_.handshakes);
    metrics.add_gauge(
        kPeerPlainCounter, "connections of replicas that carry calls without TLS",
        [&peers] { return peers.counters().plain_connections; }, kShown);
  }
  metrics.add_counter(
      "handshakes_failed", "TLS handshakes of callers that failed, or were over a limit",
      [&clients, &peers] { return clients.handshakes_failed() + peers.handshakes_failed(); },
      kShown);
  metrics.add_gauge(
      kCertificateCounter, "seconds until a certificate or a root expires",
      [this] { return seconds_left(); }, kShown);
}

rpc::ChannelTls Security::to_peer_ports() const {
  return {options_.peer_mode(), contexts_.peers, wire::kRput.program, wire::kRput.version};
}

rpc::ChannelTls Security::to_client_ports() const {
  return {options_.tls, contexts_.caller, service::ClientService::kProgram,
          service::ClientService::kVersion};
}

service::JoinProof Security::join_proof() const {
  if (options_.peer_mode() != net::TlsMode::kRequire) {
    return access_ ? service::JoinProof::kCertificateOrAddress : service::JoinProof::kNone;
  }
  return options_.tls == net::TlsMode::kOff ? service::JoinProof::kCertificateOrAddress
                                            : service::JoinProof::kCertificate;
}

}  // namespace rkv::daemon
