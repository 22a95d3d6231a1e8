#include "os/net/tls_contexts.h"

#include <algorithm>
#include <cstddef>

#include "base/counted.h"
#include "base/security_counters.h"
#include "os/net/byte_stream.h"
#include "os/net/files.h"

namespace rkv::net {

Status TlsContexts::add(const TlsFiles& files, std::shared_ptr<const TlsContext>* added,
                        Check check) {
  std::vector<std::string> paths;
  for (const TlsFile& each : {files.ca, files.cert, files.key, files.other_ca, files.crl,
                              files.other_crl, files.barred_ca}) {
    if (!each.path.empty()) paths.push_back(each.path);
  }
  stamp_ += stamp_of_files(paths);
  paths_.insert(paths_.end(), paths.begin(), paths.end());
  Result<TlsContext> loaded = TlsContext::load(files);
  Status status = loaded.status();
  if (status.ok() && check == Check::kMutual) status = loaded.value().check_mutual();
  if (!status.ok()) return status;
  all_.push_back({files, check, std::make_shared<TlsContext>(std::move(loaded).value())});
  if (added != nullptr) *added = all_.back().context;
  return {};
}

bool TlsContexts::reload(Logger& logger) {
  if (all_.empty() || !take(read_again(), logger)) return false;
  logger.announce(Logger::Tone::kPlain, "reloaded the " + name());
  return true;
}

bool TlsContexts::renew(const std::string& stamp, Logger& logger) {
  if (stamp_of_files(paths_) != stamp) return false;
  Result<TlsContexts> fresh = read_again();
  if (stamp_of_files(paths_) != stamp) {
    stamp_.clear();  // so that they are read again
    return false;
  }
  if (const Status named = fresh.ok() ? check_own_hosts(fresh.value()) : Status(); !named.ok()) {
    has_lost_name_ = true;
    fresh = named;
  }
  if ((!fresh.ok() && fresh.status().reason() == failure_) || !take(fresh, logger)) return false;
  logger.announce(Logger::Tone::kPlain, "uses the changed files of the " + name());
  return true;
}

std::string TlsContexts::name() const {
  return owner_.empty() ? "certificates" : "certificates of " + owner_;
}

Result<TlsContexts> TlsContexts::read_again() {
  stamp_ = stamp_of_files(paths_);
  has_lost_name_ = false;
  TlsContexts fresh;
  Status status;
  for (const Loaded& each : all_) {
    if (status.ok()) status = fresh.add(each.files, nullptr, each.check);
  }
  if (status.ok()) status = fresh.check_dates();
  if (!status.ok()) return status;
  return fresh;
}

Status TlsContexts::check_own_hosts(const TlsContexts& fresh) const {
  for (std::size_t i = 0; i < all_.size(); ++i) {
    const TlsPeer in_use{.names = all_[i].context->names(), .protocol = {}};
    const TlsPeer renewed{.names = fresh.all_[i].context->names(), .protocol = {}};
    for (const std::string& host : own_hosts_) {
      if (!in_use.is_named(host) || renewed.is_named(host)) continue;
      return Status::invalid(all_[i].files.cert.path + " names " + list_of_names(renewed.names) +
                             ", and no longer this host, " + host +
                             ". If that is meant, reload with SIGHUP");
    }
  }
  return {};
}

bool TlsContexts::take(const Result<TlsContexts>& fresh, Logger& logger) {
  failure_ = fresh.status().reason();
  if (!fresh.ok()) {
    logger.note(Logger::Tone::kTrouble, "a reload of certificates has failed");
    logger.error("reload failed: {}; the old {} stay in force", failure_, name());
    return false;
  }
  for (std::size_t i = 0; i < all_.size(); ++i) *all_[i].context = *fresh.value().all_[i].context;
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
      return *warning + "; replace it";
    }
  }
  return std::nullopt;
}

std::uint64_t TlsContexts::problems() const {
  return (has_reload_failed() ? kCertificatesNotReloaded : 0) |
         (has_lost_name_ ? kRenewalLacksHost : 0) |
         (revocation_warning() ? kRevocationNeedsCare : 0);
}

}  // namespace rkv::net
