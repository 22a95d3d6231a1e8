#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "model/access/access_rules.h"
#include "os/config/rules_watch.h"
#include "os/net/event_loop.h"
#include "os/net/listen_address.h"
#include "os/net/tls_contexts.h"
#include "rkvd/security_options.h"
#include "rpc/channel.h"
#include "rpc/server.h"
#include "server/service/member_service.h"

namespace rkv::daemon {

// The certificates and access rules of a daemon, as its options name them. For the loop's thread.
class Security {
 public:
  // Reads the files. kInvalid, with a reason that names the wrong one. The logger must outlive the
  // object.
  static Result<std::unique_ptr<Security>> load(const SecurityOptions& options, Logger& logger);

  // Reads the files again, and logs the outcome. If a certificate or the rules are wrong, the old
  // ones of that kind stay in force. Returns whether the rules have changed.
  bool reload();
  // Reloads the rules in the same way when a link on their path is swapped, and then calls
  // `on_changed` if they have changed. This object must outlive the watch.
  config::RulesWatch watch_rules(net::EventLoop& loop, std::function<void()> on_changed);
  // Logs a warning if a certificate expires soon, or a revocation list has.
  void check_expiry() const;
  // Logs a warning unless the peer certificate names this host.
  void check_own_host(const std::string& host) const;
  // For --check: fails if a certificate has expired or does not name the host of `own`. If that is
  // null, --cert must fit `listen`. Returns what is fine, with ", " before each part.
  Result<std::string> check(const ReplicaAddress* own,
                            const std::vector<net::ListenAddress>& listen) const;

  // Makes the servers use TLS, and adds the counters of that. They must outlive the registry's use.
  // With --peer-any-address it replaces the accept filter of `peers`.
  void protect(rpc::Server& clients, rpc::Server& peers, Metrics& metrics) const;
  // Tells the server which callers have a right. Call it again when the rules or the zones have
  // changed. The server must not run without `zones`.
  void tell_rights(rpc::Server& clients, const net::Zones& zones) const;
  // The addresses that net::Zones is to trust.
  net::TrustList trusted() const {
    return options_.checks_addresses() ? options_.trusted : net::TrustList::everybody();
  }

  net::TlsContexts& certificates() { return certificates_; }
  // Null without --access. Valid as long as this object.
  const access::AccessRules* access() const { return access_ ? &*access_ : nullptr; }
  // For calls to the peer ports of other replicas, and to their client ports.
  rpc::ChannelTls to_peer_ports() const;
  rpc::ChannelTls to_client_ports() const;
  // Null unless the client port requires TLS.
  std::shared_ptr<const net::TlsContext> for_https() const {
    return options_.tls == net::TlsMode::kRequire ? client_port_ : nullptr;
  }
  service::JoinProof join_proof() const;

 private:
  Security(SecurityOptions options, Logger& logger)
      : options_(std::move(options)), logger_(logger) {}
  Status read_certificates();
  bool take_rules(Result<access::AccessRules> rules, const access::Doubts& doubts);

  const SecurityOptions options_;
  Logger& logger_;
  net::TlsContexts certificates_;
  // Those of certificates_. Each is null where TLS is off.
  std::shared_ptr<const net::TlsContext> client_port_;  // it also takes peer certificates, for JOIN
  std::shared_ptr<const net::TlsContext> peers_;
  std::shared_ptr<const net::TlsContext> caller_;  // shows the peer certificate at a client port
  config::RuleFiles rule_files_;
  std::optional<access::AccessRules> access_;
  bool has_rules_reload_failed_ = false;  // the last one
};

}  // namespace rkv::daemon
