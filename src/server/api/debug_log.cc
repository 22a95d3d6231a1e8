#include "server/api/debug_log.h"

#include <fmt/format.h>

#include "base/bytes.h"

namespace rkv::api {

DebugLog::Line DebugLog::begin(const Caller& caller, const char* name, std::string_view key) const {
  if (!logger_.enabled(LogLevel::kDebug)) return nullptr;
  const bool is_lost = caller.address.raw_size() == 0;
  return std::make_unique<Begun>(
      Begun{fmt::format("{} {}", name, printable(key)),
            fmt::format("{} over {}", is_lost ? "a lost connection" : caller.address.to_string(),
                        caller.transport == net::Transport::kUdp ? "udp" : "tcp"),
            loop_.now()});
}

void DebugLog::end(const Line& line, const Status& status) const {
  if (line == nullptr) return;
  const Duration took = net::EventLoop::read_clock() - line->at;
  // The reason why an incr has failed quotes the value.
  const bool may_have_value =
      status.code() == StatusCode::kInvalid || status.code() == StatusCode::kOverLimit;
  const std::string result =
      may_have_value ? std::string(to_string(status.code())) : status.to_string();
  logger_.debug("{}: {} in {} us, from {}", line->request, result, took.ns / 1000, line->caller);
}

}  // namespace rkv::api
