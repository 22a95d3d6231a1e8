#include "rkvd/security.h"

#include <vector>

#include "base/security_counters.h"
#include "os/net/own_name.h"
#include "server/service/client_service.h"
#include "server/wire/peer_messages.h"

namespace rkv::daemon {
namespace {

Status check_names_host(const std::string& option, const net::TlsContext* context,
                        const std::string& host) {
  if (context == nullptr) return {};
  const std::vector<std::string>& names = context->names();
  if (net::TlsPeer{.names = names, .protocol = {}}.is_named(host)) return {};
  return Status::invalid(option + " has the wrong name: it names " + net::list_of_names(names) +
                         ", and this replica's host is " + host);
}

std::uint64_t tls_option_bits(const SecurityOptions& options) {
  return (options.tls == net::TlsMode::kRequire ? kWithTlsRequired : 0) |
         (options.peer_mode() == net::TlsMode::kRequire ? kWithPeerTlsRequired : 0) |
         (options.has_one_root ? kWithOneRoot : 0) |
         (options.takes_any_peer_address ? kWithAnyPeerAddress : 0) |
         (options.requires_client_certificate ? kWithClientCertificate : 0) |
         (options.crl.path.empty() ? 0 : kWithCrl) |
         (options.peer_crl.path.empty() ? 0 : kWithPeerCrl);
}

void log_doubts(const access::Doubts& doubts, Logger& logger) {
  for (const std::string& each : doubts.warnings) logger.warning("{}", each);
}

}  // namespace

Result<std::unique_ptr<Security>> Security::load(const SecurityOptions& options, Logger& logger) {
  std::unique_ptr<Security> security(new Security(options, logger));
  if (const Status status = security->read_certificates(); !status.ok()) return status;
  if (options.access_file.empty()) return security;
  security->rule_files_ = config::RuleFiles({options.access_file});
  access::Doubts doubts;
  Result<access::AccessRules> rules = access::AccessRules::read(options.access_file, doubts);
  if (!rules.ok()) return rules.status();
  log_doubts(doubts, logger);
  const bool takes_names = options.tls != net::TlsMode::kOff && !options.files.ca.path.empty();
  if (rules.value().has_names() && !takes_names) {
    logger.warning("{}: its 'name' and 'cn' lines match nobody without --tls and --ca",
                   options.access_file);
  }
  security->access_ = std::move(rules).value();
  return security;
}

// A start takes an expired certificate, because the replica can still serve at its other port.
Status Security::read_certificates() {
  net::TlsFiles of_port = options_.files;
  net::TlsFiles of_caller = {options_.files.ca, {}, {}};
  of_port.crl = of_caller.crl = options_.crl;
  if (options_.requires_client_certificate) {
    // The other members require one too. A peer certificate takes its place below.
    of_caller.cert = options_.files.cert;
    of_caller.key = options_.files.key;
  }
  Status status;
  if (options_.peer_mode() != net::TlsMode::kOff) {
    net::TlsFiles of_peers = options_.peer_files;
    of_peers.crl = of_port.other_crl = of_caller.other_crl = options_.peer_crl;
    if (options_.tls != net::TlsMode::kOff) {
      of_peers.other_crl = options_.crl;
      // A root of the peers may have issued it.
      if (!options_.has_one_root) of_peers.barred_ca = options_.files.ca;
    }
    status = certificates_.add(of_peers, &peers_, net::TlsContexts::Check::kMutual);
    if (!options_.has_one_root) of_port.other_ca = options_.peer_files.ca;
    of_caller.cert = options_.peer_files.cert;
    of_caller.key = options_.peer_files.key;
  }
  if (options_.tls == net::TlsMode::kOff) return status;
  if (status.ok()) status = certificates_.add(of_port, &client_port_);
  return status.ok() ? certificates_.add(of_caller, &caller_) : status;
}

bool Security::reload() {
  if (certificates_.context() == nullptr && !access_) {
    logger_.info("SIGHUP is ignored: there are no certificates and no access rules to read again");
  }
  if (certificates_.reload(logger_)) check_expiry();
  if (!access_) return false;
  rule_files_ = config::RuleFiles({options_.access_file});
  access::Doubts doubts;
  Result<access::AccessRules> rules = access::AccessRules::read(options_.access_file, doubts);
  return take_rules(std::move(rules), doubts);
}

config::RulesWatch Security::watch_rules(net::EventLoop& loop, std::function<void()> on_changed) {
  const auto read = [this, on_changed = std::move(on_changed)]() -> config::RulesWatch::Take {
    access::Doubts doubts;
    Result<access::AccessRules> rules = access::AccessRules::read(options_.access_file, doubts);
    return [this, on_changed, doubts, rules = std::move(rules)]() mutable {
      if (take_rules(std::move(rules), doubts)) on_changed();
    };
  };
  return {loop, logger_, rule_files_, read};
}

// Returns whether the rules have changed.
bool Security::take_rules(Result<access::AccessRules> rules, const access::Doubts& doubts) {
  has_rules_reload_failed_ = !rules.ok();
  if (!rules.ok()) {
    logger_.note(Logger::Tone::kTrouble, "a reload of the access rules has failed");
    logger_.error("reload failed: {}; the old access rules stay in force", rules.status().reason());
    return false;
  }
  log_doubts(doubts, logger_);
  const bool is_same = rules.value() == *access_;
  *access_ = std::move(rules).value();
  logger_.announce(Logger::Tone::kPlain, std::string("reloaded the access rules: they ") +
                                             (is_same ? "are the same" : "have changed"));
  return !is_same;
}

void Security::check_expiry() const {
  if (const auto warning = certificates_.revocation_warning()) logger_.warning("{}", *warning);
  if (const Status dates = certificates_.check_dates(); !dates.ok()) {
    logger_.error("{}; replace it", dates.reason());
  } else if (const std::optional<std::string> left = certificates_.short_time_left()) {
    logger_.warning("a certificate or root of this replica has {}; replace it", *left);
  }
}

void Security::check_own_host(const std::string& host) const {
  const Status named = check_names_host("--peer-cert", peers_.get(), host);
  if (!named.ok()) logger_.warning("{}", named.reason());
}

Result<std::string> Security::check(const ReplicaAddress* own,
                                    const std::vector<net::ListenAddress>& listen) const {
  Status status = certificates_.check_dates();
  if (status.ok() && own != nullptr) {
    status = check_names_host("--peer-cert", peers_.get(), own->host);
    if (status.ok()) status = check_names_host("--cert", client_port_.get(), own->host);
  } else if (status.ok() && client_port_ != nullptr) {
    status = net::check_own_name("--cert", *client_port_, listen);
  }
  if (!status.ok()) return Status::invalid(status.reason());
  check_expiry();
  std::string fine;
  if (client_port_ != nullptr)
    fine += ", certificate (" + net::list_of_names(client_port_->names()) + ")";
  if (peers_ != nullptr) fine += ", peer certificate (" + net::list_of_names(peers_->names()) + ")";
  return access_ ? fine + ", access rules" : fine;
}

void Security::tell_rights(rpc::Server& clients, const net::Zones& zones) const {
  if (options_.checks_addresses()) {
    const auto has_right = [&zones](const net::Address& address, auto... /*tls*/) {
      return zones.of(address) != net::Zone::kPublic;
    };
    clients.set_sender_filter(has_right);
    return clients.set_right_check(has_right);
  }
  clients.set_right_check([this](const net::Address& address, const net::TlsPeer* tls) {
    if (options_.requires_client_certificate && tls == nullptr) return false;
    const api::Caller caller = {address, net::Transport::kTcp, tls};
    return !access_ || access_->check(caller, {.standing = access::Needs::Standing::kAnyLine}).ok();
  });
}

void Security::protect(rpc::Server& clients, rpc::Server& peers, Metrics& metrics) const {
  using enum net::TlsTerms::ClientCertificate;
  constexpr Metric::Shown kShown = Metric::Shown::kOverTcp;
  const bool has_tls = client_port_ != nullptr || peers_ != nullptr;
  if (!has_tls && !access_) return;
  metrics.add_gauge(
      kSecurityProblemsCounter, kSecurityProblemsHelp,
      [this] {
        return certificates_.problems() | (has_rules_reload_failed_ ? kRulesNotReloaded : 0) |
               (rule_files_.are_newer() ? kRulesAreNewer : 0);
      },
      kShown);
  if (!has_tls) return;
  if (client_port_ != nullptr) {
    const auto asked = options_.requires_client_certificate ? kRequired : kOptional;
    clients.use_tls(options_.tls, client_port_, client_port_->has_roots() ? asked : kNotAsked,
                    options_.handshakes);
    metrics.add_gauge(
        kPlainCounter, "connections of clients that carry calls without TLS",
        [&clients] { return clients.counters().plain_connections; }, kShown);
  }
  if (peers_ != nullptr) {
    peers.use_tls(options_.peer_mode(), peers_, kRequired, options_.peer_handshakes);
    if (options_.takes_any_peer_address) {
      peers.set_accept_filter([](const net::Address& /*from*/) { return true; });
    }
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
      [this] { return certificates_.seconds_left(); }, kShown);
  metrics.add_gauge(
      kTlsOptionsCounter, kTlsOptionsHelp, [this] { return tls_option_bits(options_); }, kShown);
}

rpc::ChannelTls Security::to_peer_ports() const {
  return {options_.peer_mode(), peers_, wire::kRput.program, wire::kRput.version};
}

rpc::ChannelTls Security::to_client_ports() const {
  return {options_.tls, caller_, service::ClientService::kProgram,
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
