#pragma once

#include <optional>
#include <string>

#include "base/status.h"
#include "os/http/guard.h"
#include "os/net/port.h"
#include "os/net/tls_context.h"
#include "os/net/zones.h"

namespace boost::program_options {
class options_description;
class variables_map;
}  // namespace boost::program_options

namespace rkv::daemon {

// The options for TLS, access rules and trusted addresses.
struct SecurityOptions {
  net::TlsMode tls = net::TlsMode::kOff;  // of the client port
  std::optional<net::TlsMode> peer_tls;   // not given: off, where check_for_cluster() allows that
  net::TlsFiles files = {{"", "--ca"}, {"", "--cert"}, {"", "--key"}};
  net::TlsFiles peer_files = {{"", "--peer-ca"}, {"", "--peer-cert"}, {"", "--peer-key"}};
  net::TlsFile crl = {"", "--crl"};
  net::TlsFile peer_crl = {"", "--peer-crl"};
  bool requires_client_certificate = false;
  bool has_one_root = false;  // clients and replicas may have certificates of the same root
  bool takes_any_peer_address = false;  // the certificate alone tells who a peer is
  std::string access_file;              // empty: there are no rules
  net::TrustList trusted;               // counts only if checks_addresses()
  http::Guard::Options http_guard;
  net::HandshakeLimits handshakes;  // of the client port
  net::HandshakeLimits peer_handshakes;

  net::TlsMode peer_mode() const { return peer_tls.value_or(net::TlsMode::kOff); }
  // Whether the address of a caller decides what it may do.
  bool checks_addresses() const { return access_file.empty() && !requires_client_certificate; }
  // kInvalid if the client port is protected, and nobody has decided about the peer port.
  Status check_for_cluster() const;
};

struct Options;

boost::program_options::options_description security_options(SecurityOptions& options);

// Completes and checks Options::security, and closes UDP if TLS is required. kInvalid, with a
// reason, if the options do not go together. It reads no file.
Status take_security_options(const boost::program_options::variables_map& values, Options& options);

}  // namespace rkv::daemon
