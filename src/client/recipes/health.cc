#include "client/recipes/health.h"

#include <fmt/format.h>

#include <string>

#include "client/core/client_id.h"

namespace rkv::client {
namespace {

Status unless_not_found(const Status& status) {
  return status.code() == StatusCode::kNotFound ? Status() : status;
}

// Release 0.1.0 has no HEALTH, so the client makes the write that a later server makes itself.
Status try_own_write(Client& client, const CallOptions& options, FunctionRef<Status()> check_room) {
  const std::string key = fmt::format("rkv-health-{:016x}", draw_client_id());
  const Transaction never{{Compare::exists(key), Compare::absent(key)}, {Step::put(key, "")}, {}};
  const Status written = client.call(Transact{never}, options).status;
  const bool has_transactions = written.code() != StatusCode::kInvalid;
  if (has_transactions) return written;
  const Status room = check_room();
  return room.ok() ? unless_not_found(client.del(key, options).status) : room;
}

}  // namespace

Status try_to_read(Client& client, Duration timeout) {
  const CallOptions options{.timeout = timeout};
  const Result<HealthTrial> trial = client.call(TryHealth{false}, options);
  if (!trial.ok() || trial.value().was_made) return trial.status();
  return unless_not_found(client.get("health", options).status);
}

Status try_to_write(Client& client, Duration timeout, FunctionRef<Status()> check_room) {
  const CallOptions options{.timeout = timeout};
  const Result<HealthTrial> trial = client.call(TryHealth{true}, options);
  if (!trial.ok()) return trial.status();
  if (!trial.value().was_made) return try_own_write(client, options, check_room);
  return trial.value().only_removes ? check_room() : Status();
}

}  // namespace rkv::client
