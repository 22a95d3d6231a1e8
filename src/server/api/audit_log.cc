#include "server/api/audit_log.h"

#include <fmt/format.h>
#include <optional>

namespace rkv::api {

void AuditLog::log_admin(const Caller& caller, std::string_view what) {
  log(admin_lines_, fmt::format("{} calls {}", authorizer_.describe(caller), what));
}

void AuditLog::log_purge(const Caller& caller, std::string_view what) {
  log(purge_lines_, fmt::format("{} calls {}", authorizer_.describe(caller), what));
}

void AuditLog::log(RepeatedLines& lines, const std::string& line) {
  if (const auto due = lines.take(line, loop_.now())) logger_.info("admin: {}", *due);
}

Status AuditLog::denied(const net::Address& from, Status status) {
  constexpr std::size_t kHostsMax = 64;  // further ones share their lines
  ++calls_denied_;
  std::string host = from.raw_size() == 0 ? "" : from.host();
  if (denials_.size() >= kHostsMax && !denials_.contains(host)) host.clear();
  if (const std::optional<std::string> due = denials_[host].take(status.reason(), loop_.now())) {
    logger_.warning("denied: {}", *due);
  }
  return status;
}

}  // namespace rkv::api
