#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "os/http/http1.h"
#include "os/net/address.h"
#include "os/net/zones.h"

namespace rkv::http {

// Keeps strangers and foreign web pages away from a server of HTTP/1. A page of any site can make
// the operator's browser call a port at loopback. The header Origin shows a request of another site
// (cross-site request forgery). The header Host shows one under a name that the page's owner has
// pointed at loopback (DNS rebinding). For the loop's thread.
class Guard {
 public:
  // The lists have patterns as in the shell, in lower case.
  struct Options {
    std::vector<std::string> hosts;    // --allow-host
    std::vector<std::string> origins;  // --allow-origin
    bool checks_all_hosts = false;     // --check-host all; else only callers from loopback

    // Reads the value of either list.
    static std::vector<std::string> patterns_of(std::string_view list);
  };

  // With TLS, the certificate protects against a foreign name. `zones` must outlive the object.
  Guard(Options options, bool has_tls, net::Zones& zones)
      : options_(std::move(options)), has_tls_(has_tls), zones_(zones) {}

  // Each fails with kDenied, and a reason that names the option that admits the request.
  Status check_address(const net::Address& from) const;
  Status check_host(const net::Address& from, const Request& request) const;
  Status check_origin(const Request& request) const;

 private:
  bool is_allowed_host(const std::string& header) const;

  const Options options_;
  const bool has_tls_;
  net::Zones& zones_;
};

}  // namespace rkv::http
