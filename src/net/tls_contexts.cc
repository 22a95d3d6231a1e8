#include "net/tls_contexts.h"

#include <algorithm>
#include <cstddef>

#include "base/counted.h"
#include "base/security_counters.h"

namespace rkv::net {

Status TlsContexts::add(const TlsFiles& files, std::shared_ptr<const TlsContext>* added,
                        Check check) {
  Result<TlsContext> loaded = TlsContext::load(files);
  Status status = loaded.status();
  if (status.ok() && check == Check::kMutual) status = loaded.value().check_mutual();
  if (!status.ok()) return status;
  all_.push_back({files, check, std::make_shared<TlsContext>(std::move(loaded).value())});
  if (added != nullptr) *added = all_.back().context;
  return {};
}

bool TlsContexts::reload(Logger& logger) {
  if (all_.empty()) return false;
  TlsContexts fresh;
  Status status;
  for (const Loaded& each : all_) {
    if (status.ok()) status = fresh.add(each.files, nullptr, each.check);
  }
  if (status.ok()) status = fresh.check_dates();
  const std::string name = owner_.empty() ? "certificates" : "certificates of " + owner_;
  has_reload_failed_ = !status.ok();
  if (!status.ok()) {
    logger.note(Logger::Tone::kTrouble, "a reload of certificates has failed");
    logger.error("reload failed: {}; the old {} stay in force", status.reason(), name);
    return false;
  }
  for (std::size_t i = 0; i < all_.size(); ++i) *all_[i].context = *fresh.all_[i].context;
  logger.announce(Logger::Tone::kPlain, fmt::format("reloaded the {}", name));
  return true;
}

std::shared_ptr<const TlsContext> TlsContexts::context() const {
  return all_.empty() ? nullptr : all_.front().context;
}

Status TlsContexts::check_dates() const {
  for (const Loaded& each : all_) {
    if (Status dates = each.context->check_dates(); !dates.ok()) return dates;
  }
  return {};
}

std::uint64_t TlsContexts::seconds_left() const {
  std::uint64_t left_s = UINT64_MAX;
  for (const Loaded& each : all_) left_s = std::min(left_s, each.context->seconds_left());
  return left_s;
}

std::optional<std::string> TlsContexts::short_time_left() const {
  const std::uint64_t days = seconds_left() / kSecondsPerDay;
  if (days >= kCertificateWarningDays) return std::nullopt;
  return counted(days, "day") + " left";
}

std::optional<std::string> TlsContexts::revocation_warning() const {
  for (const Loaded& each : all_) {
    if (const auto warning = each.context->revocation_warning()) {
      return *warning + "; replace it, and send SIGHUP";
    }
  }
  return std::nullopt;
}

std::uint64_t TlsContexts::problems() const {
  return (has_reload_failed_ ? kCertificatesNotReloaded : 0) |
         (revocation_warning() ? kRevocationNeedsCare : 0);
}

}  // namespace rkv::net
