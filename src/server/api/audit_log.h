#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/log.h"
#include "base/repeated_lines.h"
#include "base/status.h"
#include "os/net/event_loop.h"
#include "server/api/authorizer.h"

namespace rkv::api {

// Logs what admins do, and which calls are denied. Repeated lines are counted. Each kind of line
// has its own limit, so no flood of other calls hides a change of members. For the loop's thread.
class AuditLog {
 public:
  // All three must outlive the object.
  AuditLog(const Authorizer& authorizer, const net::EventLoop& loop, Logger& logger)
      : authorizer_(authorizer), loop_(loop), logger_(logger) {}

  // These two log "CALLER calls WHAT".
  void log_admin(const Caller& caller, std::string_view what);
  void log_purge(const Caller& caller, std::string_view what);
  void log_members(const std::string& line) { log(member_lines_, line); }
  // Logs and counts a refusal, and returns it. `from` has no family if the caller is not known.
  Status denied(const net::Address& from, Status status);
  std::uint64_t calls_denied() const { return calls_denied_; }

 private:
  void log(RepeatedLines& lines, const std::string& line);

  const Authorizer& authorizer_;
  const net::EventLoop& loop_;
  Logger& logger_;
  RepeatedLines admin_lines_;
  RepeatedLines member_lines_;
  RepeatedLines purge_lines_;
  // By the caller's address, so that the many lines of one do not crowd out those of the others.
  std::map<std::string, RepeatedLines> denials_;
  std::uint64_t calls_denied_ = 0;
};

}  // namespace rkv::api
