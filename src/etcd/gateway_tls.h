#pragma once

#include <memory>

#include "base/log.h"
#include "base/status.h"
#include "net/tls_context.h"

namespace rkv::etcd {

// The certificates of one side of the gateway: that of its clients, or that of rkvd. For the loop's
// thread.
class TlsSide {
 public:
  // Without TLS.
  TlsSide() = default;
  // Without any file it has no TLS. Fails for a wrong file and for an expired certificate, with a
  // reason that names the option.
  static Result<TlsSide> load(const net::TlsFiles& files);

  // Null without TLS. reload() changes what it points to.
  std::shared_ptr<const net::TlsContext> context() const { return context_; }
  // Reads the files again, and logs the outcome. If one is wrong, all the old ones stay in force.
  void reload(Logger& logger);
  // Logs a warning if a certificate expires soon.
  void warn_of_expiry(Logger& logger) const;

 private:
  net::TlsFiles files_;
  std::shared_ptr<net::TlsContext> context_;
};

}  // namespace rkv::etcd
