#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/event_loop.h"
#include "server/api/request.h"

namespace rkv::api {

// Logs a line when a request ends, if the log has the level debug. For the loop's thread.
class DebugLog {
 public:
  struct Begun {
    std::string request;
    std::string caller;
    TimePoint at;
  };
  using Line = std::unique_ptr<Begun>;  // null below that level

  // Both must outlive the object.
  DebugLog(const net::EventLoop& loop, Logger& logger) : loop_(loop), logger_(logger) {}

  Line begin(const Caller& caller, const char* name, std::string_view key) const;
  void end(const Line& line, const Status& status) const;

 private:
  const net::EventLoop& loop_;
  Logger& logger_;
};

}  // namespace rkv::api
