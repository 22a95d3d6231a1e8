#include "etcd/gateway_tls.h"

#include <cstdint>
#include <string>
#include <utility>

#include "base/counted.h"
#include "base/security_counters.h"

namespace rkv::etcd {
namespace {

// "--ca and --cert": the options of the certificates that were given.
std::string certificate_options(const net::TlsFiles& files) {
  if (files.ca.path.empty()) return files.cert.option;
  return files.cert.path.empty() ? files.ca.option : files.ca.option + " and " + files.cert.option;
}

}  // namespace

Result<TlsSide> TlsSide::load(const net::TlsFiles& files) {
  TlsSide side;
  if (files.ca.path.empty() && files.cert.path.empty() && files.key.path.empty()) return side;
  Result<net::TlsContext> context = net::TlsContext::load(files);
  if (!context.ok()) return context.status();
  if (const Status dates = context.value().check_dates(); !dates.ok()) return dates;
  side.files_ = files;
  side.context_ = std::make_shared<net::TlsContext>(std::move(context).value());
  return side;
}

void TlsSide::reload(Logger& logger) {
  if (context_ == nullptr) return;
  const Result<TlsSide> fresh = load(files_);
  if (!fresh.ok()) {
    return logger.error("reload failed: {}; the old certificates of {} stay in force",
                        fresh.status().reason(), certificate_options(files_));
  }
  *context_ = *fresh.value().context_;
  logger.info("reloaded the certificates of {}", certificate_options(files_));
  warn_of_expiry(logger);
}

void TlsSide::warn_of_expiry(Logger& logger) const {
  if (context_ == nullptr) return;
  const std::uint64_t left_s = context_->seconds_left();
  const std::uint64_t days = left_s / kSecondsPerDay;
  if (days >= kCertificateWarningDays) return;
  logger.warning("a certificate of {} has {}; replace it, and send SIGHUP",
                 certificate_options(files_),
                 left_s == 0 ? "expired" : counted(days, "day") + " left");
}

}  // namespace rkv::etcd
